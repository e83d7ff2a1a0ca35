// SPDX-License-Identifier: Apache-2.0
// Formats values for display, and builds the URLs of pages.
import { url } from "./api.js";

/** @type {[Intl.RelativeTimeFormatUnit, number][]} */
const UNITS = [
  ["day", 86400],
  ["hour", 3600],
  ["minute", 60],
  ["second", 1],
];
const relative = new Intl.RelativeTimeFormat("en");

/** @param {number | string} time nanoseconds since 1970, or a date */
export const dateOf = (time) => new Date(typeof time === "number" ? time / 1e6 : time);

/** @param {Date} date */
export function ago(date) {
  const seconds = (date.getTime() - Date.now()) / 1000;
  const found = UNITS.find(([, size]) => Math.abs(seconds) >= size);
  return found ? relative.format(Math.trunc(seconds / found[1]), found[0]) : "now";
}

/** Formats a date as "2025-03-01 14:05:09" in the browser's time zone. @param {Date} date */
export const localTime = (date) =>
  new Date(date.getTime() - date.getTimezoneOffset() * 60000)
    .toISOString()
    .slice(0, 19)
    .replace("T", " ");

export const compareNames = new Intl.Collator("en", { numeric: true }).compare;

/** @param {string} text */
export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** @template T @param {T[]} list @param {(one: T) => number} amount */
export const sum = (list, amount) => list.reduce((total, one) => total + amount(one), 0);

/** @param {number} n */
export function bytes(n) {
  const step = Math.min(Math.floor(Math.log2(Math.max(n, 1)) / 10), 4);
  return `${+(n / 1024 ** step).toFixed(1)} ${["B", "KiB", "MiB", "GiB", "TiB"][step]}`;
}

/** @param {number} n */
export const megahertz = (n) =>
  n < 1000 ? `${Math.round(n)} MHz` : `${+(n / 1000).toFixed(1)} GHz`;
/** @param {string} id */
export const shortId = (id) => id.slice(0, 8);
/** @param {number} n @param {string} thing */
export const pluralize = (n, thing) => `${n} ${thing}${n === 1 ? "" : "s"}`;
/** @template T @param {Dict<T> | undefined} dict */
export const entries = (dict) => Object.entries(dict ?? {});

/** @template T @param {T[]} list @param {(one: T) => string} key */
export function groupBy(list, key) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  for (const one of list) {
    const members = groups.get(key(one));
    if (members) members.push(one);
    else groups.set(key(one), [one]);
  }
  return groups;
}

/** Adds the namespace to a name, unless it is the default one. @param {Named} name */
export const qualifiedName = ({ ID, Namespace }) =>
  Namespace === "default" ? ID : `${ID} in namespace ${Namespace}`;

/** @param {string} id @param {string} namespace */
export const jobPage = (id, namespace) => url`/ui/jobs/${id}@${namespace}`;
/** @param {string} id */
export const allocPage = (id) => url`/ui/allocations/${id}`;
/** @param {string} id */
export const nodePage = (id) => url`/ui/clients/${id}`;
/** @param {string} id the allocation's ID @param {string} task */
export const taskPage = (id, task) => allocPage(id) + url`/${task}`;
/** @param {string} name @param {string} namespace */
export const servicePage = (name, namespace) => url`/ui/services/${name}@${namespace}`;
/** @param {Variable} v */
export const variablePage = (v) => `/ui/variables/var/${escapePath(v.Path)}` + url`@${v.Namespace}`;
/** @param {string} name */
export const queryParam = (name) => new URLSearchParams(location.search).get(name) ?? "";
/** @param {string} path a path whose slashes are not escaped */
export const escapePath = (path) => path.split("/").map(encodeURIComponent).join("/");

/** @param {string} text "web@default" @returns {Named} */
export function parseName(text) {
  const at = text.lastIndexOf("@");
  if (at >= 0) return { ID: text.slice(0, at), Namespace: text.slice(at + 1) };
  return {
    ID: text,
    Namespace: queryParam("namespace") || "default",
  };
}
