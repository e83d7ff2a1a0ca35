// SPDX-License-Identifier: Apache-2.0
// Widgets that all pages share. Strings are always rendered as text, never as markup.
import { ApiError, NetworkError } from "./api.js";
import { ago, dateOf } from "./format.js";
import { Component, h } from "./vendor/preact.js";

/** @type {Record<string, Tone>} */
const TONES = {
  running: "good",
  ready: "good",
  successful: "good",
  alive: "good",
  passing: "good",
  success: "good",
  pending: "busy",
  blocked: "busy",
  paused: "busy",
  draining: "busy",
  ineligible: "busy",
  failed: "bad",
  lost: "bad",
  down: "bad",
  unknown: "bad",
  disconnected: "bad",
  critical: "bad",
  failure: "bad",
  "timed out": "bad",
};

/** @param {string} address */
export function navigate(address) {
  history.pushState(null, "", address);
  dispatchEvent(new PopStateEvent("popstate"));
}

/** @param {string} href @param {View} text */
export const link = (href, text) => h("a", { href }, text);
/** @param {string} text @param {Tone} tone */
export const badge = (text, tone = TONES[text] ?? "idle") =>
  h("span", { class: `badge ${tone}` }, text);
/** @param {string} title @param {View[]} content */
export const section = (title, ...content) =>
  h("section", { key: title }, h("h2", null, title), content);
/** @param {View[]} content */
export const row = (...content) => h("div", { class: "row" }, content);
/** @param {Tone} tone @param {View[]} content */
export const note = (tone, ...content) => h("div", { class: `note ${tone}` }, content);
/** @param {View} text */
export const code = (text) => h("pre", { tabindex: 0 }, text);

/** @param {string} title @param {View[]} content */
export function page(title, ...content) {
  document.title = `${title} · nomad`;
  return [h("h1", null, title), content];
}

/** @param {number | string | null} time */
export const timeAgo = (time) =>
  time ? h("time", { title: dateOf(time).toLocaleString() }, ago(dateOf(time))) : "never";

/** @param {Record<string, View>} all values by label; empty ones are omitted */
export const detailList = (all) =>
  h(
    "dl",
    null,
    Object.entries(all).map(
      ([name, value]) =>
        (value || value === 0) && h("div", null, h("dt", null, name), h("dd", null, value)),
    ),
  );

/** @param {string} label @param {Record<string, string>} links URLs by label @param {string} current */
export const tabs = (label, links, current) =>
  h(
    "nav",
    { class: "tabs", "aria-label": label },
    Object.entries(links).map(([text, href]) =>
      h("a", { href, "aria-current": text === current && "page" }, text),
    ),
  );

/** @param {Partial<Record<Tone, number>>} parts @param {number} whole @param {string} text */
export function bar(parts, whole, text) {
  const pieces = Object.entries(parts).map(([tone, n]) =>
    h("i", { class: tone, style: { width: `${(100 * n) / (whole || 1)}%` } }),
  );
  return h("span", { class: "meter" }, h("span", { class: "bar" }, pieces), h("span", null, text));
}

/** @param {unknown} error */
export function errorNote(error) {
  const text = error instanceof Error ? error.message.trim() : String(error);
  const status = error instanceof ApiError ? error.status : 0;
  const advice =
    status === 403
      ? [link("/ui/settings/tokens", "Sign in"), " with a token that has the required permissions."]
      : status === 404
        ? ["It may have been removed. ", link("/ui/jobs", "See all jobs")]
        : error instanceof NetworkError &&
          "The agent is not responding. Check that it is running: systemctl status nomad";
  return h(
    "div",
    { class: "note bad", role: "alert" },
    h("p", { class: "lines" }, text),
    advice && h("p", null, advice),
  );
}

/** @param {string} label @param {Record<string, unknown>} attributes */
export const field = (label, attributes, tag = "input") =>
  h(
    "label",
    null,
    h("span", null, label),
    h(tag, { autocomplete: "off", spellcheck: false, ...attributes }),
  );

/** @param {Event} event an event of an input element */
export const valueOf = (event) => /** @type {HTMLInputElement} */ (event.target).value;

/**
 * @typedef {(values: Record<string, string>) => Promise<unknown>} Act
 * @typedef {{fields?: View, question?: string}} ActionOptions
 * @extends {Component<{label: string, act: Act} & ActionOptions, {busy?: boolean, error?: unknown}>}
 */
class Action extends Component {
  /** @param {SubmitEvent} event */
  submit = async (event) => {
    const { question, act } = this.props;
    const values = [...new FormData(/** @type {HTMLFormElement} */ (event.target))].map(
      ([k, v]) => [k, String(v)],
    );
    event.preventDefault();
    if (this.state.busy || (question && !confirm(question))) return;
    this.setState({ busy: true, error: null });
    const error = await act(Object.fromEntries(values)).then(
      () => null,
      (e) => e,
    );
    this.setState({ busy: false, error });
  };

  // Preact reuses form elements, including the text that was typed into them.
  componentWillUnmount() {
    /** @type {HTMLFormElement} */ (this.base).reset();
  }

  render() {
    const { busy, error } = this.state;
    return h(
      "form",
      { onSubmit: this.submit },
      this.props.fields,
      h("button", { "aria-disabled": busy }, this.props.label),
      Boolean(error) && errorNote(error),
    );
  }
}

/**
 * Returns a form whose button calls `act` and displays any error.
 * @param {string} label @param {Act} act @param {ActionOptions} options
 */
export const action = (label, act, options = {}) =>
  h(Action, { label, act, key: label, ...options });
