// SPDX-License-Identifier: Apache-2.0
// Form fields, and buttons that change the cluster. Destructive actions are confirmed in a dialog.
import { openDialog } from "./dialog.js";
import { exactValue, fieldsOf } from "./unsaved.js";
import { Component, h } from "./vendor/preact.js";
import { errorNote, muted } from "./widgets.js";

/**
 * @typedef {(values: Record<string, string>, data: FormData) => Promise<unknown>} Act
 * @typedef {"primary" | "secondary" | "danger"} ButtonKind
 * @typedef {{kind?: ButtonKind, cancel?: () => void}} FormOptions
 */

const PLAIN_TEXT = { autocomplete: "off", spellcheck: false };

/**
 * The default value of a textarea is its child text, which Preact removes unless it is rendered.
 * @param {string} label @param {{defaultValue?: string | number} & Record<string, unknown>} attributes
 */
export const field = (label, { defaultValue = "", ...attributes }, tag = "input") =>
  h(
    "label",
    { class: "field" },
    h("span", null, label),
    tag === "textarea"
      ? h(tag, { ...PLAIN_TEXT, ...attributes }, defaultValue)
      : h(tag, { ...PLAIN_TEXT, ...attributes, defaultValue }),
  );

/**
 * @param {string} label @param {string} name @param {string[][]} options pairs of value and label
 * @param {() => void} [onInput]
 */
export const selectField = (label, name, options, onInput) =>
  h(
    "label",
    { class: "field" },
    h("span", null, label),
    h(
      "select",
      { name, onInput },
      options.map(([value, text]) => h("option", { value }, text)),
    ),
  );

/**
 * @param {string} legend @param {string} name
 * @param {{value: string, label: string, hint?: string}[]} options @param {string[]} chosen
 */
export const checkboxes = (legend, name, options, chosen) =>
  h(
    "fieldset",
    { key: name },
    h("legend", null, legend),
    options.map(({ value, label, hint }) =>
      h(
        "label",
        { key: value },
        h("input", { type: "checkbox", name, value, defaultChecked: chosen.includes(value) }),
        label,
        muted(hint),
      ),
    ),
    !options.length && muted(`There are no ${legend.toLowerCase()} yet.`),
  );

/** @param {Event} event an event of an input element */
export const valueOf = (event) => /** @type {HTMLInputElement} */ (event.target).value;

/** @typedef {{label: string, act: Act, fields: View} & FormOptions} FormProps */
/** @typedef {{busy?: boolean, error?: unknown}} FormState */

/** @extends {Component<FormProps, FormState>} */
class Form extends Component {
  /** @param {SubmitEvent} event */
  submit = async (event) => {
    const element = /** @type {HTMLFormElement} */ (event.target);
    const data = new FormData(element);
    const values = Object.fromEntries([...data].map(([name, value]) => [name, String(value)]));
    for (const one of fieldsOf(element))
      if (one.type !== "checkbox") values[one.name] = exactValue(one);
    event.preventDefault();
    if (this.state.busy) return;
    const focused = /** @type {HTMLElement | null} */ (element.querySelector(":focus"));
    this.setState({ busy: true, error: null });
    const error = await this.props.act(values, data).then(
      () => null,
      (e) => e,
    );
    this.setState({ busy: false, error });
    if (error) requestAnimationFrame(() => focused?.focus());
    dispatchEvent(new Event("actiondone"));
  };

  // Preact would reuse the elements in the next form, including the text that was typed into them.
  componentWillUnmount() {
    const { base } = this;
    /** @type {HTMLFormElement} */ (base).reset();
    queueMicrotask(() => base.isConnected || base.replaceChildren());
  }

  render() {
    const { label, fields, kind = "primary", cancel } = this.props;
    const { busy, error } = this.state;
    return h(
      "form",
      { onSubmit: this.submit, "aria-busy": busy },
      // Input during the request would not be part of it.
      h("div", { class: "fields", key: "fields", inert: Boolean(busy) }, fields),
      h("div", { key: "error", hidden: !error }, Boolean(error) && errorNote(error)),
      h(
        "div",
        { class: "buttons", key: "buttons" },
        cancel && h("button", { type: "button", onClick: cancel }, "Cancel"),
        h("button", { type: "submit", class: kind, "aria-disabled": busy }, label),
      ),
    );
  }
}

/**
 * Returns a form whose button calls `act` and displays any error.
 * @param {string} label @param {Act} act @param {View} fields @param {FormOptions} options
 */
export const form = (label, act, fields, options = {}) =>
  h(Form, { label, act, fields, key: label, ...options });

/**
 * Returns a form in a card. Leaving the page needs a confirmation once the form has been edited.
 * @param {Parameters<typeof form>} args
 */
export const editForm = (...args) =>
  h("div", { class: "card edit-form", key: "form" }, form(...args));

/**
 * Returns a button that calls `act`. With `confirm`, it first shows that text and any fields.
 * @param {string} label @param {Act} act
 * @param {{kind?: ButtonKind, confirm?: string, fields?: View}} options
 */
export function action(label, act, { kind = "secondary", confirm, fields } = {}) {
  if (!confirm) return form(label, act, null, { kind });
  const onClick = () =>
    openDialog(label, (close) => [
      h("h2", null, label),
      h("p", null, confirm),
      form(label, (values, data) => act(values, data).then(close), fields, {
        kind: kind === "danger" ? kind : "primary",
        cancel: close,
      }),
    ]);
  return h("button", { type: "button", class: kind, key: label, onClick }, label);
}

/**
 * Sets a page's destructive action apart, below its content.
 * @param {string} label @param {string} effect @param {Act} act
 */
export const dangerZone = (label, effect, act) =>
  h(
    "div",
    { class: "danger-zone", key: "danger" },
    h("p", null, effect),
    action(label, act, { kind: "danger", confirm: effect }),
  );

/** Shows text with a button that copies it. @param {string} text */
export function copyable(text) {
  /** @param {Event} event */
  async function onClick(event) {
    const button = /** @type {HTMLElement} */ (event.target);
    getSelection()?.selectAllChildren(/** @type {Element} */ (button.previousElementSibling));
    // The clipboard API is absent on a page that is served over plain HTTP.
    if (navigator.clipboard) await navigator.clipboard.writeText(text);
    else document.execCommand("copy");
  }
  return h(
    "div",
    { class: "copyable" },
    // A line must not break after the dash of an option.
    h(
      "code",
      null,
      text.split(/( )/).map((word) => (word.startsWith("-") ? h("span", null, word) : word)),
    ),
    h("button", { type: "button", onClick }, "Copy"),
  );
}
