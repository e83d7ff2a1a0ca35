// SPDX-License-Identifier: Apache-2.0
// Shows evaluations and the reasons for placement failures.
import { url } from "../api.js";
import { entries, jobPage, shortId, pluralize } from "../format.js";
import { placementReasons } from "../health.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { h } from "../vendor/preact.js";
import { badge, detailList, link, note, page, timeAgo } from "../widgets.js";

/** @param {Dict<Metric>} failed */
export const placementFailures = (failed) =>
  entries(failed).map(([group, m]) =>
    note(
      "busy",
      h(
        "p",
        null,
        h(
          "strong",
          null,
          `Group ${group}: could not place ${pluralize(m.CoalescedFailures + 1, "allocation")}`,
        ),
      ),
      h(
        "ul",
        null,
        placementReasons(m).map((reason) => h("li", null, reason)),
      ),
    ),
  );

/** @param {{evals: Evaluation[]}} data */
export const evalTable = ({ evals }) =>
  table({
    label: "Evaluations",
    rows: evals.sort((a, b) => b.CreateTime - a.CreateTime),
    empty: "No recent evaluations. They are created when a job or node changes.",
    words: (e) => `${e.ID} ${e.JobID} ${e.Status} ${e.TriggeredBy}`,
    columns: {
      Evaluation: (e) => link(url`/ui/evaluations?currentEval=${e.ID}`, shortId(e.ID)),
      Job: (e) => link(jobPage(e.JobID, e.Namespace), e.JobID),
      Status: (e) =>
        e.Status === "complete" && entries(e.FailedTGAllocs).length
          ? badge("placement failures", "busy")
          : badge(e.Status),
      Cause: (e) => e.TriggeredBy,
      Created: (e) => timeAgo(e.CreateTime),
    },
  });

/** @param {{e: Evaluation}} data */
const detail = ({ e }) => [
  detailList({
    Status: badge(e.Status),
    Job: link(jobPage(e.JobID, e.Namespace), e.JobID),
    Cause: e.TriggeredBy,
    Created: timeAgo(e.CreateTime),
    Description: e.StatusDescription,
  }),
  placementFailures(e.FailedTGAllocs),
];

export function evaluations() {
  const id = new URLSearchParams(location.search).get("currentEval");
  if (id)
    return page(
      `Evaluation ${shortId(id)}`,
      live("*", { e: { path: url`/v1/evaluation/${id}`, topics: [`Evaluation:${id}`] } }, detail),
    );
  const evals = {
    path: "/v1/evaluations?namespace=*&reverse=true&per_page=500",
    topics: ["Evaluation"],
  };
  return page(
    "Evaluations",
    h("p", null, "The 500 most recent evaluations."),
    live("*", { evals }, evalTable),
  );
}
