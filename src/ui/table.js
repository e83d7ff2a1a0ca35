// SPDX-License-Identifier: Apache-2.0
// Table component. A long table has a filter and is divided into pages.
import { queryParam } from "./format.js";
import { valueOf } from "./forms.js";
import { Component, h } from "./vendor/preact.js";
import { emptyState, muted } from "./widgets.js";

/**
 * @template T
 * @typedef {object} TableOptions
 * @property {string} label
 * @property {T[]} rows
 * @property {Record<string, (row: T) => View>} columns a phone shows three in each line
 * @property {(row: T) => View} [detail] returns a line that spans all columns below the row
 * @property {View} [empty] shown if there are no rows
 * @property {(row: T) => string} [words] returns the text that the filter matches
 * @property {View} [tools] shown beside the filter
 * @property {number} [pageSize]
 */

/** @typedef {{page?: number, filter?: string}} TableState */

/** @extends {Component<TableOptions<any>, TableState>} */
class Table extends Component {
  /** @param {unknown[]} rows */
  grid(rows) {
    const { label, columns, detail } = this.props;
    const cells = Object.entries(columns);
    const head = h(
      "tr",
      null,
      Object.keys(columns).map((name) => h("th", null, name)),
    );
    const bodies = rows.map((one) => {
      const more = detail?.(one);
      return h(
        "tbody",
        null,
        h(
          "tr",
          null,
          cells.map(([name, cell]) => h("td", { "data-label": name }, cell(one))),
        ),
        more &&
          h("tr", { class: "detail" }, h("td", { colSpan: cells.length, key: "detail" }, more)),
      );
    });
    return h(
      "div",
      { class: "table", key: "grid", tabindex: 0, role: "group", "aria-label": label },
      h("table", null, h("thead", null, head), bodies),
    );
  }

  /** @param {number} page @param {number} size @param {number} total */
  pager(page, size, total) {
    /** @param {string} text @param {number} to */
    const button = (text, to) => {
      const onClick = () => {
        this.setState({ page: to });
        if (this.base.getBoundingClientRect().top < 0) this.base.scrollIntoView();
      };
      return h("button", { disabled: to < 0 || to * size >= total, onClick }, text);
    };
    return h(
      "div",
      { class: "pager", key: "pager" },
      muted(`${page * size + 1}–${Math.min((page + 1) * size, total)} of ${total}`),
      button("Previous", page - 1),
      button("Next", page + 1),
    );
  }

  render() {
    const { label, rows, empty = "None.", words, tools, pageSize = 25 } = this.props;
    const parameter = `filter-${label.toLowerCase()}`;
    const { filter = queryParam(parameter) } = this.state;
    const found =
      filter && words
        ? rows.filter((one) => words(one).toLowerCase().includes(filter.toLowerCase()))
        : rows;
    const page = Math.min(this.state.page ?? 0, Math.ceil(found.length / pageSize) - 1);
    const placeholder = `Filter ${label.toLowerCase()}`;
    const onInput = (/** @type {Event} */ event) => {
      this.setState({ filter: valueOf(event), page: 0 });
      const address = new URL(location.href);
      if (valueOf(event)) address.searchParams.set(parameter, valueOf(event));
      else address.searchParams.delete(parameter);
      history.replaceState(null, "", address);
    };
    const input =
      words &&
      (rows.length > 10 || filter) &&
      h("input", {
        type: "search",
        "aria-label": placeholder,
        placeholder,
        value: filter,
        onInput,
      });
    return h(
      "div",
      null,
      (input || tools) && h("div", { class: "row", key: "tools" }, input, tools),
      found.length
        ? this.grid(found.slice(page * pageSize, (page + 1) * pageSize))
        : emptyState(rows.length ? "Nothing matches the filter." : empty),
      found.length > pageSize && this.pager(page, pageSize, found.length),
    );
  }
}

/** @template T @param {TableOptions<T>} options */
export const table = (options) => h(Table, { ...options, key: options.label });
