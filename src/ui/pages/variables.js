// SPDX-License-Identifier: Apache-2.0
// Lists and edits variables. Values are hidden until requested, and writes use check-and-set.
import { ApiError, send, url } from "../api.js";
import { entries, qualifiedName, variablePage } from "../format.js";
import { dangerZone, editForm, field } from "../forms.js";
import { live } from "../live.js";
import { namespaceField, visibleNamespaces } from "../namespaces.js";
import { table } from "../table.js";
import { Component, h } from "../vendor/preact.js";
import {
  deferredNavigation,
  detailList,
  link,
  muted,
  page,
  primaryLink,
  row,
  timeAgo,
} from "../widgets.js";

const trail = [link("/ui/variables", "Variables")];

/** @param {Variable} v @param {string} method */
async function write(v, method) {
  const navigate = deferredNavigation();
  try {
    await send(url`/v1/var/${v.Path}?namespace=${v.Namespace}&cas=${v.ModifyIndex}`, v, method);
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 409)) throw error;
    if (!v.ModifyIndex) throw new Error(`The variable ${v.Path} already exists.`, { cause: error });
    throw new Error(
      "Another user has changed or locked this variable. Reload it to see the current values.",
      { cause: error },
    );
  }
  navigate(method === "PUT" ? variablePage(v) : "/ui/variables");
}

/** @typedef {{v: Variable, namespaces?: string[]}} ItemsProps */
/** @typedef {{edited?: Variable, more?: number}} ItemsState */

/** @extends {Component<ItemsProps, ItemsState>} */
class Items extends Component {
  /** @param {Variable} v as it was when the form was opened */
  form(v) {
    const more = this.state.more ?? 1;
    const items = [...entries(v.Items), ...Array(more).fill(["", ""])];
    const fields = [
      !v.Path &&
        row(
          field("Path", { name: "Path", required: true }),
          namespaceField("Namespace", this.props.namespaces ?? []),
        ),
      items.map(([key, value], i) =>
        row(
          field(`Key ${i + 1}`, { name: `key${i}`, defaultValue: key }),
          field(`Value ${i + 1}`, { name: `value${i}`, rows: 1, defaultValue: value }, "textarea"),
        ),
      ),
      row(
        h(
          "button",
          { type: "button", onClick: () => this.setState({ more: more + 1 }) },
          "Add item",
        ),
        muted("To remove an item, clear its key."),
      ),
    ];
    /** @param {Record<string, string>} values */
    const save = async ({ Path = v.Path, Namespace = v.Namespace, ...values }) => {
      const given = new Map();
      for (const [i, [oldKey]] of items.entries()) {
        const [key, value] = [values[`key${i}`], values[`value${i}`]];
        if (given.has(key)) throw new Error(`The key "${key}" is used more than once.`);
        if (key) given.set(key, value);
        else if (value && !oldKey) throw new Error(`Value ${i + 1} needs a key.`);
      }
      await write({ ...v, Path, Namespace, Items: Object.fromEntries(given) }, "PUT");
    };
    return editForm("Save", save, fields);
  }

  render() {
    const { v } = this.props;
    const name = qualifiedName({ ID: v.Path, Namespace: v.Namespace });
    const heading = { title: v.Path ? name : "New variable", trail };
    if (this.state.edited || !v.Path)
      return h("div", null, page(heading, this.form(this.state.edited ?? v)));
    const actions = h(
      "button",
      { class: "primary", onClick: () => this.setState({ edited: v }) },
      "Show and edit",
    );
    return h(
      "div",
      null,
      page(
        { ...heading, actions },
        detailList({ Namespace: v.Namespace, Modified: timeAgo(v.ModifyTime) }),
        table({
          label: "Items",
          rows: Object.keys(v.Items ?? {}),
          columns: { Key: (key) => key, Value: () => muted("hidden") },
        }),
        dangerZone(
          "Delete variable",
          `Deleting ${name} removes all its items and cannot be undone.`,
          () => write(v, "DELETE"),
        ),
      ),
    );
  }
}

/** @param {{rows: Variable[]}} data */
const list = ({ rows }) =>
  table({
    label: "Variables",
    rows,
    words: (v) => v.Path,
    empty:
      "No variables are visible to you. A job's tasks can read the variable nomad/jobs/<job ID>.",
    columns: {
      Path: (v) => link(variablePage(v), v.Path),
      Namespace: (v) => v.Namespace,
      Modified: (v) => timeAgo(v.ModifyTime),
    },
  });

/** @param {string} prefix @param {string} namespace */
export const variableList = (prefix, namespace) =>
  live(
    namespace,
    { rows: { path: url`/v1/vars?namespace=${namespace}&prefix=${prefix}`, topics: ["Variable"] } },
    list,
  );

/** @param {string} prefix */
export const variables = (prefix) =>
  page(
    { title: "Variables", actions: primaryLink("/ui/variables/new", "New variable") },
    variableList(prefix, "*"),
  );

/** @param {Named} name */
export const variable = ({ ID, Namespace }) =>
  live(
    Namespace,
    { v: { path: url`/v1/var/${ID}?namespace=${Namespace}`, topics: [`Variable:${ID}`] } },
    (/** @type {{v: Variable}} */ data) => h(Items, data),
  );

export const newVariable = async () =>
  h(Items, {
    v: { Path: "", Namespace: "default", ModifyIndex: 0, ModifyTime: 0 },
    namespaces: await visibleNamespaces(),
  });
