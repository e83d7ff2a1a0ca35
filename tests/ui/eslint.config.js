// SPDX-License-Identifier: Apache-2.0
import js from "@eslint/js";

// Names, log lines and metadata are text: nothing may turn a string into markup or code.
const markup =
  "Identifier[name=/^(innerHTML|outerHTML|insertAdjacentHTML|dangerouslySetInnerHTML|srcdoc)$/]";

export default [
  js.configs.recommended,
  {
    rules: {
      "no-undef": "off", // the type checker knows the browser's names
      eqeqeq: "error",
      "no-eval": "error",
      "no-new-func": "error",
      "prefer-const": "error",
      "no-restricted-syntax": ["error", markup],
    },
  },
];
