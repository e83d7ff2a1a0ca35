// SPDX-License-Identifier: Apache-2.0
// Searches jobs, nodes, services and variables by name. The names are listed once when the dialog
// opens, because the API's fuzzy search omits variables and jobs that a token may only list.
import { get, isForbidden, url } from "./api.js";
import { openDialog } from "./dialog.js";
import { allocPage, compareNames, jobPage, nodePage, servicePage, variablePage } from "./format.js";
import { valueOf } from "./forms.js";
import { findAllocs } from "./lookup.js";
import { navigateIfConfirmed } from "./unsaved.js";
import { Component, h } from "./vendor/preact.js";
import { errorNote, muted, tag } from "./widgets.js";

const MAX_RESULTS = 10;

/** @typedef {{kind: string, name: string, scope: string, href: string, id?: string}} Entry */

/** Converts the response of each path. @type {Record<string, (rows: any) => Entry[]>} */
const LISTS = {
  [url`/v1/jobs?namespace=*&filter=${'ParentID == ""'}`]: (/** @type {JobStub[]} */ rows) =>
    rows.map((j) => ({
      kind: "job",
      name: j.ID,
      scope: j.Namespace,
      href: jobPage(j.ID, j.Namespace),
    })),
  "/v1/nodes": (/** @type {Machine[]} */ rows) =>
    rows.map((n) => ({
      kind: "node",
      name: n.Name,
      scope: n.Datacenter,
      href: nodePage(n.ID),
      id: n.ID,
    })),
  "/v1/services?namespace=*": (/** @type {{Namespace: string, Services: Service[]}[]} */ rows) =>
    rows.flatMap(({ Namespace: scope, Services }) =>
      Services.map(({ ServiceName: name }) => ({
        kind: "service",
        name,
        scope,
        href: servicePage(name, scope),
      })),
    ),
  "/v1/vars?namespace=*": (/** @type {Variable[]} */ rows) =>
    rows.map((v) => ({
      kind: "variable",
      name: v.Path,
      scope: v.Namespace,
      href: variablePage(v),
    })),
};

/** Returns the entries that contain every word, the closest match first. @param {Entry[]} all @param {string} text */
function findMatches(all, text) {
  const words = text.toLowerCase().match(/\S+/g);
  if (!words) return [];
  /** @param {Entry} e */
  const position = (e) => e.name.toLowerCase().indexOf(words[0]);
  return all
    .filter((e) =>
      words.every(
        (word) =>
          e.name.toLowerCase().includes(word) || (word.length >= 8 && e.id?.startsWith(word)),
      ),
    )
    .sort(
      (a, b) =>
        position(a) - position(b) || a.name.length - b.name.length || compareNames(a.name, b.name),
    );
}

/** @typedef {{all?: Entry[], text?: string, selected?: number, error?: unknown}} SearchState */

/** @extends {Component<{}, SearchState>} */
class Search extends Component {
  loaded = this.load();

  async load() {
    const lists = Object.entries(LISTS).map(([path, convert]) =>
      get(path).then(
        (rows) => convert(rows ?? []),
        (error) => {
          if (!isForbidden(error)) this.setState({ error });
          return [];
        },
      ),
    );
    const all = (await Promise.all(lists)).flat();
    this.setState({ all });
    return all;
  }

  /** Allocations are too many to list, so they are looked up by ID. @param {string} text */
  async addAllocs(text) {
    const [known, allocs] = await Promise.all([
      this.loaded,
      findAllocs(text.trim().toLowerCase()).catch(() => []),
    ]);
    const all = known.concat(
      allocs
        .filter((a) => !known.some((e) => e.id === a.ID))
        .map((a) => ({
          kind: "allocation",
          name: a.Name,
          scope: a.Namespace,
          href: allocPage(a.ID),
          id: a.ID,
        })),
    );
    this.setState({ all });
    return all;
  }

  /** @param {Event} event */
  handleInput = (event) => {
    this.setState({ text: valueOf(event), selected: 0 });
    this.loaded = this.addAllocs(valueOf(event));
  };

  /** @param {KeyboardEvent} event */
  handleKey = async (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    if (step === undefined || event.isComposing) return;
    event.preventDefault();
    const shown = findMatches(await this.loaded, this.state.text ?? "").slice(0, MAX_RESULTS);
    const { selected = 0 } = this.state;
    if (!shown.length || !this.base) return;
    if (step) this.setState({ selected: (selected + step + shown.length) % shown.length });
    else navigateIfConfirmed(shown[selected].href);
  };

  render() {
    const { all, text = "", selected = 0, error } = this.state;
    const found = findMatches(all ?? [], text);
    const options = found.slice(0, MAX_RESULTS).map((e, i) =>
      h(
        "li",
        {
          id: `result-${i}`,
          role: "option",
          "aria-selected": String(i === selected),
          onClick: () => navigateIfConfirmed(e.href),
        },
        h("span", null, e.name),
        muted(e.scope),
        tag(e.kind),
      ),
    );
    const count = found.length ? `${options.length} of ${found.length} shown.` : "No matches.";
    const placeholder = "Search jobs, nodes, services and variables";
    return h(
      "div",
      { class: "search" },
      h("input", {
        role: "combobox",
        placeholder,
        value: text,
        autocomplete: "off",
        "aria-label": placeholder,
        "aria-controls": "results",
        "aria-expanded": String(found.length > 0),
        "aria-activedescendant": found.length > 0 && `result-${selected}`,
        onInput: this.handleInput,
        onKeyDown: this.handleKey,
      }),
      h(
        "ul",
        { id: "results", role: "listbox", "aria-label": "Results", hidden: !found.length },
        options,
      ),
      Boolean(error) && errorNote(error),
      h(
        "p",
        { class: "caption" },
        h("span", { role: "status" }, all ? text && count : "Loading…"),
        "↑ ↓ select · Enter open · Esc close",
      ),
    );
  }
}

export const openSearch = () => openDialog("Search", () => h(Search, {}));

/** A text field keeps the slash, and a terminal keeps both shortcuts. @param {KeyboardEvent} event */
export function handleSearchShortcut(event) {
  const target = /** @type {Element} */ (event.target);
  const pressed =
    event.ctrlKey || event.metaKey
      ? event.key === "k"
      : event.key === "/" && !target.closest("input, textarea, select, [contenteditable]");
  if (!pressed || event.defaultPrevented || document.querySelector("dialog[open]")) return;
  event.preventDefault();
  openSearch();
}
