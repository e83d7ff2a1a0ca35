// SPDX-License-Identifier: Apache-2.0
// The choice of a namespace for a new job or variable.
import { getOptional } from "./api.js";
import { selectField } from "./forms.js";

/** Returns the namespaces that the token can see. That of the URL comes first, or else "default". */
export async function visibleNamespaces() {
  const preferred = new URLSearchParams(location.search).get("namespace") ?? "default";
  /** @type {List<{Name: string}>} */
  const visible = await getOptional("/v1/namespaces");
  const names = visible?.length ? visible.map((n) => n.Name) : [preferred];
  return names.sort((a, b) => +(b === preferred) - +(a === preferred));
}

/** @param {string} label @param {string[]} names @param {() => void} [onInput] */
export const namespaceField = (label, names, onInput) =>
  selectField(
    label,
    "Namespace",
    names.map((name) => [name, name]),
    onInput,
  );
