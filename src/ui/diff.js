// SPDX-License-Identifier: Apache-2.0
// Renders the differences between two versions of a job.
import { entries } from "./format.js";
import { h } from "./vendor/preact.js";
import { code } from "./widgets.js";

/** @type {Record<string, string[]>} */
const MARKS = { Added: ["+", "good"], Deleted: ["-", "bad"], Edited: ["~", "busy"] };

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
    each(d.Objects, (o) => `${o.Name}`),
    each(d.TaskGroups, (g) =>
      [`group "${g.Name}"`, ...entries(g.Updates).map(([what, n]) => `${n} ${what}`)].join(", "),
    ),
    each(d.Tasks, (t) => `task "${t.Name}"`),
  ];
}

/** @param {Diff} d */
export const diff = (d) =>
  d.Type === "None" ? h("p", null, "No changes.") : code(diffLines(d, ""));
