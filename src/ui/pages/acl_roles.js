// SPDX-License-Identifier: Apache-2.0
// Lists, creates, edits and deletes ACL roles.
import { get, send, url } from "../api.js";
import { editForm, field } from "../forms.js";
import { table } from "../table.js";
import { deferredNavigation, link, page, row } from "../widgets.js";
import {
  aclList,
  aclPage,
  aclTrail,
  checkUnchanged,
  deleteZone,
  policyChoice,
  policyLinks,
} from "./acl.js";

/** @param {Role | null} r */
const policyNames = (r) => r?.Policies?.map((p) => p.Name) ?? [];

export const roles = () =>
  aclList("role", (/** @type {Role[]} */ rows) =>
    table({
      label: "Roles",
      rows,
      empty: "No roles yet. A role is a named set of policies.",
      words: (r) => `${r.Name} ${r.Description}`,
      columns: {
        Role: (r) => link(aclPage("role", r.ID), r.Name),
        Policies: (r) => policyLinks(policyNames(r)),
        Description: (r) => r.Description,
      },
    }),
  );

/** @param {string} id or "new" */
export async function role(id) {
  const path = id === "new" ? "/v1/acl/role" : url`/v1/acl/role/${id}`;
  /** @type {Role | null} */
  const old = id === "new" ? null : await get(path);
  /** @param {Record<string, string>} values @param {FormData} data */
  async function save({ Name, Description }, data) {
    const navigate = deferredNavigation();
    if (old) await checkUnchanged("role", id, old);
    await send(path, {
      ID: old?.ID,
      Name,
      Description,
      Policies: data.getAll("Policies").map((Name) => ({ Name })),
    });
    navigate(aclPage("role"));
  }
  const fields = [
    row(
      field("Name", { name: "Name", required: true, defaultValue: old?.Name }),
      field("Description", { name: "Description", defaultValue: old?.Description }),
    ),
    await policyChoice(policyNames(old)),
  ];
  return page(
    { title: old?.Name ?? "New role", trail: aclTrail("role") },
    editForm(old ? "Save" : "Create role", save, fields),
    old &&
      deleteZone(
        "role",
        id,
        `Deleting ${old.Name} removes its policies from the tokens that have this role.`,
      ),
  );
}
