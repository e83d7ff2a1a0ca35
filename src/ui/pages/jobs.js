// SPDX-License-Identifier: Apache-2.0
// Lists all jobs, with failing ones first.
import { url } from "../api.js";
import { jobPage } from "../format.js";
import { countAllocs, jobHealth } from "../health.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { badge, bar, link, page, row, timeAgo } from "../widgets.js";

const ORDER = ["bad", "busy", "good", "idle"];

/** @param {JobStatus} job */
function healthBar(job) {
  if (job.Runs)
    return `${job.Runs.Succeeded} of ${job.Runs.Succeeded + job.Runs.Failed} runs succeeded`;
  const { wanted, ...parts } = countAllocs(job);
  return !job.Stop && bar(parts, wanted, `${parts.good}/${wanted}`);
}

/** @param {{all: JobStatus[]}} data */
function list({ all }) {
  const rows = all.map((job) => ({ job, verdict: jobHealth(job) }));
  rows.sort(
    (a, b) =>
      ORDER.indexOf(a.verdict[0]) - ORDER.indexOf(b.verdict[0]) || a.job.ID.localeCompare(b.job.ID),
  );
  return table({
    label: "Jobs",
    rows,
    empty: ["No jobs yet. ", link("/ui/jobs/run", "Run the example"), "."],
    words: ({ job, verdict }) => `${job.ID} ${job.Namespace} ${job.Type} ${verdict[1]}`,
    columns: {
      Job: ({ job }) => link(jobPage(job.ID, job.Namespace), job.ID),
      Status: ({ verdict }) => badge(verdict[1], verdict[0]),
      Allocations: ({ job }) => healthBar(job),
      Type: ({ job }) => job.Type,
      Namespace: ({ job }) => job.Namespace,
      Changed: ({ job }) => timeAgo(job.SubmitTime),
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
