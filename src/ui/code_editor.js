// SPDX-License-Identifier: Apache-2.0
// A form field for HCL and JSON with line numbers and highlighting. CodeMirror is loaded on demand
// and takes over a textarea, which remains usable if the library cannot be loaded.
import { loadStylesheet } from "./loader.js";
import { Component, h } from "./vendor/preact.js";

/** The tokens of JSON are a subset of those of HCL, so one grammar serves both. */
const GRAMMAR = {
  start: [
    { regex: /(?:#|\/\/).*/, token: "comment" },
    { regex: /\/\*/, token: "comment", next: "comment" },
    { regex: /"(?:[^\\"]|\\.)*"(?=\s*:)/, token: "property" },
    { regex: /"(?:[^\\"]|\\.)*"?/, token: "string" },
    { regex: /(?:true|false|null)\b|-?\d[\d.]*/, token: "number" },
    { regex: /[\w-]+(?=\s*=(?!=))/, token: "property" },
    { regex: /[\w-]+(?=\s*["{])/, token: "keyword" },
    { regex: /[\w-]+/, token: null },
    { regex: /[{[(]/, indent: true },
    { regex: /[}\])]/, dedent: true },
  ],
  comment: [
    { regex: /.*?\*\//, token: "comment", next: "start" },
    { regex: /.+/, token: "comment" },
  ],
};

/**
 * Adds heredocs, whose end marker the grammar cannot remember.
 * @param {EditorMode} base @returns {EditorMode}
 */
const withHeredocs = (base) => ({
  ...base,
  electricInput: /^\s*[}\]]$/,
  copyState: (state) => ({ ...base.copyState(state), marker: state.marker }),
  token(stream, state) {
    if (state.marker) {
      if (stream.match(/.*/s)?.[0].trim() === state.marker) state.marker = undefined;
      return "string";
    }
    state.marker = stream.match(/^<<-?([\w-]+)$/)?.[1];
    return state.marker ? "string" : base.token(stream, state);
  },
});

/** @typedef {{label: string, name: string, text: string, onInput?: () => void}} Props */

/** @extends {Component<Props, {}>} */
class CodeEditor extends Component {
  mounted = true;
  close = () => {};

  async componentDidMount() {
    const [{ CodeMirror }] = await Promise.all([
      import("./vendor/codemirror.js"),
      loadStylesheet("vendor/codemirror.css"),
      loadStylesheet("styles/editor.css"),
    ]);
    const area = this.mounted && this.base.querySelector("textarea");
    if (!area) return;
    CodeMirror.defineMode("hcl", (config) => withHeredocs(CodeMirror.simpleMode(config, GRAMMAR)));
    const editor = CodeMirror.fromTextArea(area, {
      mode: "hcl",
      theme: "nomad",
      lineNumbers: true,
      matchBrackets: true,
      screenReaderLabel: this.props.label,
      // Tab moves the focus, so that the editor does not trap the keyboard.
      extraKeys: { Tab: false, "Shift-Tab": false },
    });
    editor.getScrollerElement().tabIndex = 0;
    editor.on("change", () => {
      editor.save();
      this.props.onInput?.();
    });
    this.close = () => {
      editor.toTextArea();
      area.remove();
    };
  }

  shouldComponentUpdate() {
    return false;
  }

  componentWillUnmount() {
    this.mounted = false;
    this.close();
  }

  render() {
    const { label, name, text, onInput } = this.props;
    return h(
      "div",
      { class: "field" },
      h("span", null, label),
      h("textarea", { name, "aria-label": label, rows: 20, onInput }, text),
    );
  }
}

/** @param {Props} props */
export const codeEditor = (props) => h(CodeEditor, { ...props, key: props.name });
