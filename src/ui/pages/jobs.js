// SPDX-License-Identifier: Apache-2.0
// Lists all jobs. The most urgent ones come first, each with its cause.
import { url } from "../api.js";
import { JOB_TOPICS, byUrgency, diagnoseJobs, healthBadge, healthBar } from "../diagnosis.js";
import { capitalize, groupBy, jobPage, pluralize, queryParam } from "../format.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { h } from "../vendor/preact.js";
import { link, muted, note, page, primaryLink, timeAgo } from "../widgets.js";

export const NO_JOBS = ["No jobs yet. ", link("/ui/jobs/run", "Run the example"), "."];

/** @param {Diagnosis[]} all */
export function unknownHealthNote(all) {
  const count = all.filter((d) => d.Health === "unknown").length;
  return (
    count > 0 &&
    note(
      "idle",
      `The health of ${pluralize(count, "job")} is unknown. Your token lacks the read-job capability, or the servers returned no diagnosis.`,
    )
  );
}

/** @param {Diagnosis[]} all @param {string} namespace @param {string} chosen */
function healthFilter(all, namespace, chosen) {
  /** @param {[string, Diagnosis[]]} group */
  const option = ([health, members]) =>
    h(
      "a",
      {
        href: url`/ui/jobs?namespace=${namespace}&health=${health}`,
        "aria-current": health === chosen && "true",
      },
      capitalize(health || "all"),
      " ",
      muted(members.length),
    );
  return h(
    "nav",
    { class: "segments", "aria-label": "Filter by health" },
    option(["", all]),
    [...groupBy(all, (d) => d.Health)].map(option),
  );
}

export function jobs() {
  const namespace = queryParam("namespace") || "*";
  const health = queryParam("health");
  /** @param {{all: Diagnosis[]}} data */
  const view = ({ all }) => [
    unknownHealthNote(all),
    table({
      label: "Jobs",
      rows: all.sort(byUrgency).filter((d) => !health || d.Health === health),
      pageSize: 50,
      tools: all.length > 0 && healthFilter(all, namespace, health),
      empty: all.length ? `No job is ${health}.` : NO_JOBS,
      words: (d) => `${d.ID} ${d.Namespace} ${d.Type} ${d.Status} ${d.Summary}`,
      detail: (d) => !["healthy", "unknown"].includes(d.Health) && d.Summary,
      columns: {
        Job: (d) => link(jobPage(d.ID, d.Namespace), d.ID),
        Status: healthBadge,
        Allocations: healthBar,
        Type: (d) => d.Type,
        Namespace: (d) => d.Namespace,
        Submitted: (d) => timeAgo(d.SubmitTime),
      },
    }),
  ];
  return page(
    {
      title: "Jobs",
      status: namespace !== "*" && link("/ui/jobs", "All namespaces"),
      actions: primaryLink("/ui/jobs/run", "Run a job"),
    },
    live(
      namespace,
      { all: { load: () => diagnoseJobs(namespace), topics: JOB_TOPICS, timed: true } },
      view,
    ),
  );
}
