// SPDX-License-Identifier: Apache-2.0
// The first tab of a job: its diagnosis, deployment, groups, and allocations or runs.
import { allocTable } from "../allocs.js";
import { url } from "../api.js";
import { healthBar } from "../diagnosis.js";
import { diagnosisPanel } from "../diagnosis_panel.js";
import { jobPage, sum } from "../format.js";
import { jobMoves } from "../moves.js";
import { table } from "../table.js";
import {
  badge,
  detailList,
  link,
  mono,
  muted,
  note,
  row,
  section,
  timeAgo,
  timestamp,
} from "../widgets.js";
import { deployment, isActive } from "./deployments.js";
import { awaitsDispatch, scaleButton, stopZone } from "./job_actions.js";

/** @param {Job} job */
const groupTable = (job) =>
  table({
    label: "Groups",
    rows: job.TaskGroups,
    columns: {
      Group: (g) => link(jobPage(job.ID, job.Namespace) + url`/${g.Name}`, g.Name),
      Count: (g) =>
        row(g.Count, job.Type === "service" && !job.Stop && scaleButton(job, g.Name, g.Count)),
      Tasks: (g) => g.Tasks.map((t) => `${t.Name} (${t.Driver})`).join(", "),
      CPU: (g) =>
        g.Tasks.some((t) => t.Resources.Cores)
          ? "dedicated cores"
          : `${sum(g.Tasks, (t) => t.Resources.CPU)} MHz`,
      Memory: (g) => `${sum(g.Tasks, (t) => t.Resources.MemoryMB)} MiB`,
    },
  });

/** @param {Job} job @param {JobStub[]} children @param {Diagnosis} diagnosis */
const runSection = (job, children, { Runs }) =>
  section(
    "Runs",
    Runs &&
      detailList({
        Succeeded: Runs.Succeeded,
        Failed: Runs.Failed,
        Skipped: Runs.Skipped,
        Missed: Runs.Missed,
        "Last success": timeAgo(Runs.LastSuccess),
      }),
    table({
      label: "Runs",
      rows: children
        .filter((c) => c.ParentID === job.ID)
        .sort((a, b) => b.SubmitTime - a.SubmitTime),
      empty: "No recent runs.",
      words: (c) => `${c.ID} ${c.JobSummary.Outcome}`,
      columns: {
        Run: (c) => link(jobPage(c.ID, c.Namespace), c.ID.slice(job.ID.length + 1)),
        Status: (c) => badge((c.Status === "dead" && c.JobSummary.Outcome) || c.Status),
        Launched: (c) => timestamp(c.SubmitTime),
      },
    }),
  );

/** @param {{job: Job, diagnosis: Diagnosis, latest: Deployment | null, allocs: Alloc[], children: JobStub[]}} data */
export function jobOverview({ job, diagnosis, latest, allocs, children }) {
  const { Periodic } = job;
  const { NextLaunch } = diagnosis;
  const launchesRuns = Periodic || awaitsDispatch(job);
  return [
    diagnosisPanel(diagnosis),
    diagnosis.Health === "unknown" && job.StatusDescription && note("warn", job.StatusDescription),
    detailList({
      "Healthy allocations": !launchesRuns && healthBar(diagnosis),
      "Next launch": NextLaunch && [timestamp(NextLaunch), " ", muted(timeAgo(NextLaunch))],
      Schedule: Periodic && [
        mono(Periodic.Specs?.join(", ") || Periodic.Spec),
        " ",
        muted(Periodic.TimeZone),
      ],
      Type: job.Type,
      Version: job.Version,
      Submitted: timestamp(job.SubmitTime),
      Namespace: job.Namespace,
      Datacenters: job.Datacenters.join(", "),
      "Node pool": job.NodePool,
    }),
    latest && isActive(latest) && deployment(latest, diagnosis),
    jobMoves(job, diagnosis),
    launchesRuns
      ? runSection(job, children, diagnosis)
      : [
          section("Groups", groupTable(job)),
          section("Allocations", allocTable(allocs, [diagnosis], "Node")),
        ],
    !job.Stop && stopZone(job),
  ];
}
