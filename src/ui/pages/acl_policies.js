// SPDX-License-Identifier: Apache-2.0
// Lists, creates, edits and deletes ACL policies.
import { get, send, url } from "../api.js";
import { codeEditor } from "../code_editor.js";
import { editForm, field } from "../forms.js";
import { table } from "../table.js";
import { deferredNavigation, detailList, link, page, row } from "../widgets.js";
import { aclList, aclPage, aclTrail, checkUnchanged, deleteZone } from "./acl.js";

const EXAMPLE = `namespace "default" {
  policy = "read"
}

node {
  policy = "read"
}
`;

export const policies = () =>
  aclList("policy", (/** @type {Policy[]} */ rows) =>
    table({
      label: "Policies",
      rows,
      empty: "No policies yet. A policy defines what a token may do.",
      words: (p) => `${p.Name} ${p.Description}`,
      columns: {
        Policy: (p) => link(aclPage("policy", p.Name), p.Name),
        Description: (p) => p.Description,
      },
    }),
  );

/** The API would replace an existing policy without warning. @param {string} name */
async function checkNameIsFree(name) {
  /** @type {List<Policy>} */
  const all = await get("/v1/acl/policies");
  if (all?.some((p) => p.Name === name)) throw new Error(`A policy named ${name} already exists.`);
}

/** @param {string} name is empty for a new policy */
export async function policy(name) {
  /** @type {Policy | null} */
  const old = name ? await get(url`/v1/acl/policy/${name}`) : null;
  /** @param {Record<string, string>} values */
  async function save({ Name = name, Description, Rules }) {
    const navigate = deferredNavigation();
    if (old) await checkUnchanged("policy", name, old);
    else await checkNameIsFree(Name);
    await send(url`/v1/acl/policy/${Name}`, { Name, Description, Rules, JobACL: old?.JobACL });
    navigate(aclPage("policy"));
  }
  const fields = [
    row(
      !old && field("Name", { name: "Name", required: true }),
      field("Description", { name: "Description", defaultValue: old?.Description }),
    ),
    codeEditor({ label: "Rules, HCL or JSON", name: "Rules", text: old?.Rules ?? EXAMPLE }),
  ];
  return page(
    { title: old ? name : "New policy", trail: aclTrail("policy") },
    old?.JobACL?.Namespace &&
      detailList({
        "Workload namespace": old.JobACL.Namespace,
        "Workload job": old.JobACL.JobID,
        "Workload group": old.JobACL.Group,
        "Workload task": old.JobACL.Task,
      }),
    editForm(old ? "Save" : "Create policy", save, fields),
    old &&
      deleteZone(
        "policy",
        name,
        `Deleting ${name} removes its permissions from all tokens and roles.`,
      ),
  );
}
