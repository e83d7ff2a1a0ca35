// SPDX-License-Identifier: Apache-2.0
// Shows evaluations and the reasons for placement failures.
import { url } from "../api.js";
import { entries, jobPage, shortId, pluralize } from "../format.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { h } from "../vendor/preact.js";
import { badge, detailList, link, mono, muted, note, page, timestamp } from "../widgets.js";

/** Lists what the scheduler recorded for one evaluation or plan. @param {Metric} m */
const placementReasons = (m) => [
  ...(m.NodesEvaluated ? [] : ["No node is ready in the job's datacenters and node pool."]),
  ...entries(m.ConstraintFiltered).map(
    ([what, n]) => `${pluralize(n, "node")} excluded by: ${what}.`,
  ),
  ...Object.keys(m.VolumesMissing ?? {}),
  ...entries(m.DimensionExhausted).map(
    ([what, n]) => `Exhausted on ${pluralize(n, "node")}: ${what}.`,
  ),
  ...(m.QuotaExhausted ?? []).map((what) => `The namespace's quota is exhausted: ${what}.`),
];

/** @param {Dict<Metric>} failed */
export const placementFailures = (failed) =>
  entries(failed).map(([group, m]) =>
    note(
      "warn",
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
      Evaluation: (e) => link(url`/ui/evaluations?currentEval=${e.ID}`, mono(shortId(e.ID))),
      Job: (e) => link(jobPage(e.JobID, e.Namespace), e.JobID),
      Status: (e) =>
        e.Status === "complete" && entries(e.FailedTGAllocs).length
          ? badge("placement failures", "warn")
          : badge(e.Status),
      "Triggered by": (e) => e.TriggeredBy,
      Created: (e) => timestamp(e.CreateTime),
    },
  });

/** @param {{e: Evaluation}} data */
const detail = ({ e }) => [
  detailList({
    Status: badge(e.Status),
    Job: link(jobPage(e.JobID, e.Namespace), e.JobID),
    "Triggered by": e.TriggeredBy,
    Created: timestamp(e.CreateTime),
    Description: e.StatusDescription,
  }),
  placementFailures(e.FailedTGAllocs),
  link(jobPage(e.JobID, e.Namespace), "View the job's current diagnosis"),
];

export function evaluations() {
  const id = new URLSearchParams(location.search).get("currentEval");
  if (id)
    return page(
      { title: `Evaluation ${shortId(id)}`, trail: [link("/ui/evaluations", "Evaluations")] },
      live("*", { e: { path: url`/v1/evaluation/${id}`, topics: [`Evaluation:${id}`] } }, detail),
    );
  const evals = {
    path: "/v1/evaluations?namespace=*&reverse=true&per_page=500",
    topics: ["Evaluation"],
  };
  return page(
    { title: "Evaluations", status: muted("The 500 most recent") },
    live("*", { evals }, evalTable),
  );
}
