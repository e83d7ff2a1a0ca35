// SPDX-License-Identifier: Apache-2.0
// Widgets that all pages share. Strings are always rendered as text, never as markup.
import { ApiError, NetworkError } from "./api.js";
import { ago, dateOf, localTime } from "./format.js";
import { h } from "./vendor/preact.js";

/**
 * The colours of states that the API reports directly. A job, allocation or node is green only if
 * its diagnosis says so, which is why "running" and "ready" are absent.
 * @type {Record<string, Tone>}
 */
export const TONES = {
  alive: "good",
  passing: "good",
  success: "good",
  pending: "busy",
  blocked: "warn",
  paused: "warn",
  warning: "warn",
  failed: "bad",
  lost: "bad",
  unknown: "bad",
  unavailable: "bad",
  critical: "bad",
  failure: "bad",
  "timed out": "bad",
};

/** @param {string} address */
export function navigate(address) {
  history.pushState(null, "", address);
  dispatchEvent(new PopStateEvent("popstate"));
  scrollTo(0, 0);
}

/** Returns a navigate() for the end of a request. It does nothing if the user has left the page. */
export function deferredNavigation() {
  const origin = location.pathname;
  return (/** @type {string} */ address) => location.pathname === origin && navigate(address);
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

/** @param {View[]} content */
export const muted = (...content) => h("span", { class: "muted" }, content);
/** @param {View} text */
export const mono = (text) => h("code", null, text);
/** Returns a label that describes an object and says nothing about its health. @param {string} text */
export const tag = (text) => h("span", { class: "tag" }, text);
/** @param {View[]} content */
export const card = (...content) => h("div", { class: "card" }, content);
/** @param {View[]} content */
export const emptyState = (...content) => h("p", { class: "empty" }, content);
export const loading = () => h("p", { class: "loading" }, "Loading…");
/** @param {string} href @param {string} text */
export const primaryLink = (href, text) => h("a", { href, class: "button primary" }, text);

/**
 * @typedef {object} Heading
 * @property {string} title
 * @property {View[]} [trail] links to the pages above this one
 * @property {View} [status]
 * @property {View} [actions] at most one of them is primary
 */

/** @param {Heading} heading @param {View[]} content */
export function page({ title, trail, status, actions }, ...content) {
  document.title = `${title} · nomad`;
  return [
    h(
      "div",
      { class: "heading", key: "heading" },
      trail && h("nav", { class: "trail", "aria-label": "Breadcrumb" }, trail),
      h("div", { class: "title" }, h("h1", null, title), status),
      h("div", { class: "actions" }, actions),
    ),
    h("div", { key: "content" }, content),
  ];
}

/** @param {number | string | null | undefined} time */
export const timeAgo = (time) =>
  time ? h("time", { title: localTime(dateOf(time)) }, ago(dateOf(time))) : "never";

/** Shows an absolute time, which can be compared with a log. @param {number | string} time */
export const timestamp = (time) =>
  h(
    "time",
    { title: `${ago(dateOf(time))}, ${dateOf(time).toISOString()}` },
    localTime(dateOf(time)),
  );

/** Scrolls a row of tabs that is wider than the screen. @param {HTMLElement | null} tab */
export const revealTab = (tab) =>
  requestAnimationFrame(() => tab?.parentElement?.scrollTo(tab.offsetLeft - innerWidth / 2, 0));

/** @param {Record<string, View>} all values by label; empty ones are omitted */
export const detailList = (all) =>
  h(
    "dl",
    { class: "card" },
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
      h("a", { href, ...(text === current && { "aria-current": "page", ref: revealTab }) }, text),
    ),
  );

/** @param {Partial<Record<Tone, number>>} parts @param {number} whole @param {string} text */
export function bar(parts, whole, text) {
  const pieces = Object.entries(parts)
    .filter(([, n]) => n > 0)
    .map(([tone, n]) => h("i", { class: tone, style: { width: `${(100 * n) / (whole || 1)}%` } }));
  return h("span", { class: "meter" }, h("span", { class: "bar" }, pieces), h("span", null, text));
}

/** @param {unknown} error */
export function errorNote(error) {
  const text = error instanceof Error ? error.message.trim() : String(error);
  const status = error instanceof ApiError ? error.status : 0;
  const advice = /no path to node/i.test(text)
    ? "The node is down, or is not connected to the servers."
    : status === 403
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
