// SPDX-License-Identifier: Apache-2.0
// All jobs, those in trouble first.
import { url } from "../api.js";
import { jobPage } from "../format.js";
import { countsOf, verdictOf } from "../health.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { badge, bar, link, page, row, when } from "../widgets.js";

const ORDER = ["bad", "busy", "good", "idle"];

/** @param {JobStatus} job */
function healthBar(job) {
  if (job.Runs) return `${job.Runs.Succeeded} of ${job.Runs.Succeeded + job.Runs.Failed} runs good`;
  const { wanted, ...parts } = countsOf(job);
  return !job.Stop && bar(parts, wanted, `${parts.good}/${wanted}`);
}

/** @param {{all: JobStatus[]}} data */
function list({ all }) {
  const rows = all.map((job) => ({ job, verdict: verdictOf(job) }));
  rows.sort(
    (a, b) =>
      ORDER.indexOf(a.verdict[0]) - ORDER.indexOf(b.verdict[0]) || a.job.ID.localeCompare(b.job.ID),
  );
  return table({
    label: "Jobs",
    rows,
    empty: ["There is no job yet. ", link("/ui/jobs/run", "Run the example"), "."],
    words: ({ job, verdict }) => `${job.ID} ${job.Namespace} ${job.Type} ${verdict[1]}`,
    columns: {
      Job: ({ job }) => link(jobPage(job.ID, job.Namespace), job.ID),
      Status: ({ verdict }) => badge(verdict[1], verdict[0]),
      Allocations: ({ job }) => healthBar(job),
      Type: ({ job }) => job.Type,
      Namespace: ({ job }) => job.Namespace,
      Changed: ({ job }) => when(job.SubmitTime),
    },
  });
}

export function jobs() {
  const namespace = new URLSearchParams(location.search).get("namespace") || "*";
  const all = {
    path: url`/v1/jobs/statuses?namespace=${namespace}`,
    topics: ["Job", "Allocation", "Deployment"],
  };
  return page(
    "Jobs",
    row(link("/ui/jobs/run", "Run a job"), namespace !== "*" && link("/ui/jobs", "All namespaces")),
    live(namespace, { all }, list),
  );
}
