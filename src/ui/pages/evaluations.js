// SPDX-License-Identifier: Apache-2.0
// What the scheduler has decided, and why something is not placed.
import { url } from "../api.js";
import { entries, jobPage, short, some } from "../format.js";
import { reasonsOf } from "../health.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { h } from "../vendor/preact.js";
import { badge, facts, link, note, page, when } from "../widgets.js";

/** @param {Dict<Metric>} failed */
export const whyNot = (failed) =>
  entries(failed).map(([group, m]) =>
    note(
      "busy",
      h(
        "p",
        null,
        h(
          "strong",
          null,
          `Group ${group}: no place for ${some(m.CoalescedFailures + 1, "allocation")}`,
        ),
      ),
      h(
        "ul",
        null,
        reasonsOf(m).map((reason) => h("li", null, reason)),
      ),
    ),
  );

/** @param {{evals: Evaluation[]}} data */
export const evalTable = ({ evals }) =>
  table({
    label: "Evaluations",
    rows: evals.sort((a, b) => b.CreateTime - a.CreateTime),
    empty: "None lately. Each change of a job or a node makes one.",
    words: (e) => `${e.ID} ${e.JobID} ${e.Status} ${e.TriggeredBy}`,
    columns: {
      Evaluation: (e) => link(url`/ui/evaluations?currentEval=${e.ID}`, short(e.ID)),
      Job: (e) => link(jobPage(e.JobID, e.Namespace), e.JobID),
      Status: (e) =>
        e.Status === "complete" && entries(e.FailedTGAllocs).length
          ? badge("not all placed", "busy")
          : badge(e.Status),
      Cause: (e) => e.TriggeredBy,
      Created: (e) => when(e.CreateTime),
    },
  });

/** @param {{e: Evaluation}} data */
const detail = ({ e }) => [
  facts({
    Status: badge(e.Status),
    Job: link(jobPage(e.JobID, e.Namespace), e.JobID),
    Cause: e.TriggeredBy,
    Created: when(e.CreateTime),
    Description: e.StatusDescription,
  }),
  whyNot(e.FailedTGAllocs),
];

export function evaluations() {
  const id = new URLSearchParams(location.search).get("currentEval");
  if (id)
    return page(
      `Evaluation ${short(id)}`,
      live("*", { e: { path: url`/v1/evaluation/${id}`, topics: [`Evaluation:${id}`] } }, detail),
    );
  const evals = {
    path: "/v1/evaluations?namespace=*&reverse=true&per_page=500",
    topics: ["Evaluation"],
  };
  return page(
    "Evaluations",
    h("p", null, "The scheduler's last 500 decisions."),
    live("*", { evals }, evalTable),
  );
}
