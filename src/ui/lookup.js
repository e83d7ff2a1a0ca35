// SPDX-License-Identifier: Apache-2.0
// Resolves the short IDs and node names that pages and commands print to the full IDs of the API.
import { get, url } from "./api.js";

const FULL_ID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** Returns nothing for a prefix of fewer than eight digits. @param {string} prefix */
export async function findAllocs(prefix) {
  if (!/^[0-9a-f]{8}/.test(prefix)) return [];
  /** @type {Alloc[]} */
  const all = await get(url`/v1/allocations?namespace=*&prefix=${prefix.slice(0, 8)}`);
  return all.filter((a) => a.ID.startsWith(prefix));
}

/** @param {{ID: string}[]} matches @param {string} kind @param {string} text */
function requireOneId(matches, kind, text) {
  if (matches.length === 1) return matches[0].ID;
  throw new Error(`${matches.length ? "More than one" : "No"} ${kind} matches "${text}".`);
}

/** @param {string} text an ID or its prefix */
export const resolveAllocId = async (text) =>
  FULL_ID.test(text) ? text : requireOneId(await findAllocs(text), "allocation", text);

/** @param {string} text a name, an ID or its prefix */
export async function resolveNodeId(text) {
  if (FULL_ID.test(text)) return text;
  /** @type {Machine[]} */
  const all = await get("/v1/nodes");
  const named = all.filter((n) => n.Name === text);
  return requireOneId(
    named.length ? named : all.filter((n) => n.ID.startsWith(text)),
    "node",
    text,
  );
}
