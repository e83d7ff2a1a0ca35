// SPDX-License-Identifier: Apache-2.0
// The parts that the pages for tokens, policies and roles share.
import { ApiError, get, send, url } from "../api.js";
import { capitalize } from "../format.js";
import { checkboxes, dangerZone } from "../forms.js";
import {
  deferredNavigation,
  emptyState,
  errorNote,
  link,
  page,
  primaryLink,
  tabs,
} from "../widgets.js";

const PLURALS = { token: "tokens", policy: "policies", role: "roles" };
/** @typedef {keyof typeof PLURALS} Kind */

/**
 * Returns the URL of an object's page, or of the list. A URL that ends in /new is the creation form.
 * @param {Kind} kind @param {string} [id]
 */
export const aclPage = (kind, id) =>
  `/ui/administration/${PLURALS[kind]}${id ? url`/${id}` : ""}${id === "new" ? "/edit" : ""}`;

/** @param {Kind} kind */
export const aclTrail = (kind) => [link(aclPage(kind), capitalize(PLURALS[kind]))];

/** @param {Kind} kind @param {(rows: any[]) => View} view */
export async function aclList(kind, view) {
  const title = "Access control";
  const menu = tabs(
    title,
    { Tokens: aclPage("token"), Policies: aclPage("policy"), Roles: aclPage("role") },
    capitalize(PLURALS[kind]),
  );
  try {
    const rows = (await get(`/v1/acl/${PLURALS[kind]}`)) ?? [];
    return page(
      { title, actions: primaryLink(`${aclPage(kind)}/new`, `New ${kind}`) },
      menu,
      view(rows),
    );
  } catch (error) {
    if (error instanceof ApiError && error.message.includes("disabled"))
      return page(
        { title },
        emptyState(
          'ACLs are disabled. To enable them, add "acl { enabled = true }" to the agent configuration.',
        ),
      );
    return page({ title }, menu, errorNote(error));
  }
}

/**
 * Throws if an object has changed since it was read. The ACL API has no check-and-set.
 * @param {Kind} kind @param {string} id @param {{ModifyIndex: number}} old
 */
export async function checkUnchanged(kind, id, old) {
  if ((await get(url`/v1/acl/${kind}/${id}`)).ModifyIndex !== old.ModifyIndex)
    throw new Error(
      `This ${kind} has changed since you opened it. Reload the page and repeat your changes.`,
    );
}

/** @param {Kind} kind @param {string} id @param {string} effect */
export const deleteZone = (kind, id, effect) =>
  dangerZone(`Delete ${kind}`, effect, async () => {
    const navigate = deferredNavigation();
    await send(url`/v1/acl/${kind}/${id}`, {}, "DELETE");
    navigate(aclPage(kind));
  });

/** @param {List<string> | undefined} names */
export const policyLinks = (names) =>
  names?.map((name, i) => [i > 0 && ", ", link(aclPage("policy", name), name)]);

/** A chosen policy that does not exist is offered too, so that saving keeps it. @param {string[]} chosen */
export async function policyChoice(chosen) {
  /** @type {Policy[]} */
  const all = (await get("/v1/acl/policies")) ?? [];
  const missing = chosen
    .filter((name) => !all.some((p) => p.Name === name))
    .map((Name) => ({ Name, Description: "This policy does not exist." }));
  return checkboxes(
    "Policies",
    "Policies",
    [...all, ...missing].map((p) => ({ value: p.Name, label: p.Name, hint: p.Description })),
    chosen,
  );
}
