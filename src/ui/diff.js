// SPDX-License-Identifier: Apache-2.0
// Renders the differences between two versions of a job.
import { entries } from "./format.js";
import { h } from "./vendor/preact.js";
import { code } from "./widgets.js";

/** @type {Record<string, string[]>} */
const MARKS = { Added: ["+", "good"], Deleted: ["-", "bad"], Edited: ["~", "warn"] };

/** Returns the fields of a deleted and an added block as edits. @param {Diff} deleted @param {Diff} added */
function compareFields(deleted, added) {
  const before = new Map(deleted.Fields?.map((f) => [f.Name, f.Old]));
  const after = new Map(added.Fields?.map((f) => [f.Name, f.New]));
  return [...new Set([...before.keys(), ...after.keys()])].map((Name) => {
    const [Old, New] = [before.get(Name) ?? "", after.get(Name) ?? ""];
    return { Name, Old, New, Type: Old === New ? "None" : "Edited" };
  });
}

/**
 * The API reports a changed block without a name, such as an artifact, as deleted and added. This
 * function merges such a pair into one edit if most of its fields are equal.
 * @param {Diff[]} blocks
 */
function mergeReplacedBlocks(blocks) {
  /** @param {Diff[]} fields */
  const edits = (fields) => fields.filter((f) => f.Type === "Edited").length;
  const merged = new Set(blocks);
  const flat = blocks.filter((b) => !b.Objects?.length);
  for (const deleted of flat.filter((b) => b.Type === "Deleted")) {
    const [closest] = flat
      .filter((b) => b.Type === "Added" && b.Name === deleted.Name && merged.has(b))
      .map((added) => ({ added, Fields: compareFields(deleted, added) }))
      .sort((a, b) => edits(a.Fields) - edits(b.Fields));
    if (!closest || 2 * edits(closest.Fields) >= closest.Fields.length) continue;
    merged.delete(deleted);
    merged.delete(closest.added);
    merged.add({ Type: "Edited", Name: deleted.Name, Fields: closest.Fields });
  }
  return [...merged];
}

/** @param {Diff} d @param {string} indent @returns {View} */
function diffLines(d, indent) {
  /** @param {List<Diff> | undefined} list @param {(one: Diff) => string} text */
  const each = (list, text) =>
    (list ?? [])
      .filter((one) => MARKS[one.Type])
      .map((one) => [
        h(
          "span",
          { class: `mark ${MARKS[one.Type][1]}` },
          `${indent}${MARKS[one.Type][0]} ${text(one)}\n`,
        ),
        diffLines(one, `${indent}  `),
      ]);
  return [
    each(
      d.Fields,
      (f) =>
        `${f.Name}: ${f.Type === "Edited" ? `"${f.Old}" → "${f.New}"` : `"${f.New || f.Old}"`}`,
    ),
    each(mergeReplacedBlocks(d.Objects ?? []), (o) => `${o.Name}`),
    each(d.TaskGroups, (g) =>
      [`group "${g.Name}"`, ...entries(g.Updates).map(([what, n]) => `${n} ${what}`)].join(", "),
    ),
    each(d.Tasks, (t) => `task "${t.Name}"`),
  ];
}

/** @param {Diff} d */
export const diff = (d) =>
  d.Type === "None" ? h("p", null, "No changes.") : code(diffLines(d, ""));
