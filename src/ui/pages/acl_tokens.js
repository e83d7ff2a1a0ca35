// SPDX-License-Identifier: Apache-2.0
// Lists, creates, edits and deletes ACL tokens. A secret is displayed only in a dialog.
import { get, send, session, url } from "../api.js";
import { openDialog } from "../dialog.js";
import { compareNames, dateOf, shortId } from "../format.js";
import { checkboxes, copyable, editForm, field, selectField } from "../forms.js";
import { table } from "../table.js";
import { h } from "../vendor/preact.js";
import {
  badge,
  deferredNavigation,
  detailList,
  link,
  mono,
  page,
  row,
  timeAgo,
  timestamp,
} from "../widgets.js";
import {
  aclList,
  aclPage,
  aclTrail,
  checkUnchanged,
  deleteZone,
  policyChoice,
  policyLinks,
} from "./acl.js";

/** @param {Token} t */
const nameOf = (t) => t.Name || `Token ${shortId(t.AccessorID)}`;
/** @param {Token} t */
const expiry = ({ ExpirationTime: time }) =>
  time && dateOf(time) < new Date() ? badge("expired", "bad") : timeAgo(time);

export const tokens = () =>
  aclList("token", (/** @type {Token[]} */ rows) =>
    table({
      label: "Tokens",
      rows: rows.sort((a, b) => compareNames(a.Name, b.Name)),
      words: (t) => `${t.Name} ${t.AccessorID} ${t.Type} ${t.Policies ?? ""}`,
      columns: {
        Token: (t) => link(aclPage("token", t.AccessorID), nameOf(t)),
        Type: (t) => t.Type,
        Expires: expiry,
        Policies: (t) => policyLinks(t.Policies),
        Roles: (t) => t.Roles?.map((r, i) => [i > 0 && ", ", link(aclPage("role", r.ID), r.Name)]),
        Created: (t) => timeAgo(t.CreateTime),
      },
    }),
  );

/** @param {Token} t */
const showSecret = (t) =>
  openDialog("Secret ID", (close) => [
    h("h2", null, `Secret ID of ${nameOf(t)}`),
    h("p", null, "Anyone who has this secret has the token's permissions."),
    copyable(t.SecretID),
    h("div", { class: "buttons" }, h("button", { class: "primary", onClick: close }, "Done")),
  ]);

/** @param {Token | null} t */
async function permissionFields(t) {
  /** @type {Role[]} */
  const roles = (await get("/v1/acl/roles")) ?? [];
  return [
    await policyChoice(t?.Policies ?? []),
    checkboxes(
      "Roles",
      "Roles",
      roles.map((r) => ({ value: r.ID, label: r.Name, hint: r.Description })),
      t?.Roles?.map((r) => r.ID) ?? [],
    ),
  ];
}

/** @param {FormData} data */
const readPermissions = (data) => ({
  Policies: data.getAll("Policies"),
  Roles: data.getAll("Roles").map((ID) => ({ ID })),
});

/** @param {Record<string, string>} values @param {FormData} data */
async function createToken({ Name, Type, scope, ttl }, data) {
  const navigate = deferredNavigation();
  if (!/^(0|([\d.]+(h|m|[mun]?s))*)$/.test(ttl.trim()))
    throw new Error(
      "Enter the time to live in hours, minutes or seconds, such as 168h for a week.",
    );
  const created = await send("/v1/acl/token", {
    Name,
    Type,
    Global: scope === "global",
    ExpirationTTL: ttl.trim() || undefined,
    ...readPermissions(data),
  });
  navigate(aclPage("token"));
  showSecret(created);
}

async function newToken() {
  const fields = [
    row(
      field("Name", { name: "Name", required: true }),
      field("Time to live, such as 30m or 8h", { name: "ttl", placeholder: "No expiry" }),
    ),
    row(
      selectField("Type", "Type", [
        ["client", "Client: the chosen policies and roles"],
        ["management", "Management: all permissions"],
      ]),
      selectField("Scope", "scope", [
        ["local", "This region"],
        ["global", "All regions"],
      ]),
    ),
    await permissionFields(null),
  ];
  return page(
    { title: "New token", trail: aclTrail("token") },
    editForm("Create token", createToken, fields),
  );
}

/** @param {string} id an accessor ID, or "new" */
export async function token(id) {
  if (id === "new") return newToken();
  const path = url`/v1/acl/token/${id}`;
  /** @type {Token} */
  const t = await get(path);
  /** @param {Record<string, string>} values @param {FormData} data */
  async function save({ Name }, data) {
    const navigate = deferredNavigation();
    await checkUnchanged("token", id, t);
    await send(path, { ...t, Name, ...readPermissions(data) });
    navigate(aclPage("token"));
  }
  const fields = [
    field("Name", { name: "Name", defaultValue: t.Name }),
    t.Type === "client" && (await permissionFields(t)),
  ];
  const own = t.SecretID === session.token ? " You are signed in with this token." : "";
  return page(
    {
      title: nameOf(t),
      trail: aclTrail("token"),
      actions: h("button", { onClick: () => showSecret(t) }, "Show secret"),
    },
    detailList({
      Type: t.Type,
      Scope: t.Global ? "All regions" : "This region",
      Created: timestamp(t.CreateTime),
      Expires: expiry(t),
      "Accessor ID": mono(t.AccessorID),
    }),
    editForm("Save", save, fields),
    deleteZone("token", id, `Deleting ${nameOf(t)} revokes its access and cannot be undone.${own}`),
  );
}
