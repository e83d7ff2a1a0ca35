// SPDX-License-Identifier: Apache-2.0
// Table component. A long table is searchable and renders only the visible rows.
import { Component, h } from "./vendor/preact.js";
import { field, valueOf } from "./widgets.js";

const ROW = 40; // pixels, as in style.css
const WINDOW = 60;

/**
 * @template T
 * @typedef {object} TableOptions
 * @property {string} label
 * @property {T[]} rows
 * @property {Record<string, (row: T) => View>} columns a phone shows the first three
 * @property {View} [empty] shown if there are no rows
 * @property {(row: T) => string} [words] returns the text that a search matches
 */

/** @extends {Component<TableOptions<any>, {first?: number, search?: string}>} */
class Table extends Component {
  /** @param {Event} event */
  scrolled = (event) => {
    const first = Math.max(
      Math.floor(/** @type {Element} */ (event.target).scrollTop / ROW / 5) * 5 - 15,
      0,
    );
    if (first !== this.state.first) this.setState({ first });
  };

  /** @param {unknown[]} rows */
  body(rows) {
    const first = Math.min(this.state.first ?? 0, Math.max(rows.length - WINDOW, 0));
    const cells = Object.values(this.props.columns);
    /** @param {string} key @param {number} n */
    const gap = (key, n) =>
      n > 0 && h("tr", { key, "aria-hidden": "true", style: { height: `${n * ROW}px` } });
    const shown = rows.slice(first, first + WINDOW).map((one, i) =>
      h(
        "tr",
        { key: first + i, "aria-rowindex": first + i + 2 },
        cells.map((cell) => h("td", null, cell(one))),
      ),
    );
    return h("tbody", null, gap("above", first), shown, gap("below", rows.length - first - WINDOW));
  }

  render() {
    const { label, rows, columns, empty, words } = this.props;
    const search = this.state.search ?? "";
    const found =
      search && words
        ? rows.filter((one) => words(one).toLowerCase().includes(search.toLowerCase()))
        : rows;
    const onInput = (/** @type {Event} */ event) => this.setState({ search: valueOf(event) });
    if (!rows.length) return h("div", null, h("p", null, empty ?? "None."));
    const head = h(
      "thead",
      null,
      h(
        "tr",
        { "aria-rowindex": 1 },
        Object.keys(columns).map((name) => h("th", null, name)),
      ),
    );
    return h(
      "div",
      null,
      words &&
        (rows.length > 10 || search) &&
        field(`Search ${label.toLowerCase()} (${found.length})`, {
          type: "search",
          value: search,
          onInput,
        }),
      h(
        "div",
        {
          class: rows.length > WINDOW ? "table long" : "table",
          tabindex: 0,
          role: "group",
          "aria-label": label,
          onScroll: this.scrolled,
        },
        h("table", { "aria-rowcount": found.length + 1 }, head, this.body(found)),
      ),
    );
  }
}

/** @template T @param {TableOptions<T>} options */
export const table = (options) => h(Table, { ...options, key: options.label });
