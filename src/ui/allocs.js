// SPDX-License-Identifier: Apache-2.0
// The status and the table of allocations, which the pages of jobs, nodes and volumes share.
import { isOngoing, toneOf } from "./diagnosis.js";
import { allocPage, jobPage, nodePage, shortId } from "./format.js";
import { table } from "./table.js";
import { badge, link, mono, tag, timeAgo } from "./widgets.js";

/** @param {Alloc} a */
export const isAlive = (a) => ["pending", "running", "unknown"].includes(a.ClientStatus);

/** @param {Alloc} a @param {Diagnosis} [d] the diagnosis of its job */
export const causesOf = (a, d) =>
  d?.Causes?.filter((c) => c.AllocID === a.ID || c.AllocIDs?.includes(a.ID)) ?? [];

/** @param {Alloc} a @param {Diagnosis} [d] */
const presentCause = (a, d) => (isAlive(a) ? causesOf(a, d).find((c) => !c.Past) : undefined);

/**
 * Returns the colour that the diagnosis gives an allocation, or undefined if it gives none.
 * @param {Alloc} a @param {Diagnosis} [d] @returns {Tone | undefined}
 */
export function allocTone(a, d) {
  const cause = presentCause(a, d);
  if (cause) return toneOf(cause);
  const isCurrent = a.ClientStatus === "running" && a.DesiredStatus === "run" && !a.NextAllocation;
  return d?.Healthy && isCurrent ? "good" : undefined;
}

/**
 * Returns a tag for batch work that was ended early, because its status does not show that.
 * @param {Alloc} a @param {string} [end] the end of the allocation or of one of its tasks
 */
export const unfinishedTag = (a, end) =>
  (a.JobType ?? a.Job?.Type)?.endsWith("batch") &&
  (end === "interrupted" || end === "timed-out") &&
  tag(end.replace("-", " "));

/** @param {Alloc} a @param {Diagnosis} [d] */
export const allocStatus = (a, d) => [
  badge(presentCause(a, d)?.Status ?? a.ClientStatus, allocTone(a, d)),
  unfinishedTag(a, a.End),
  a.DeploymentStatus?.Canary && tag("canary"),
  a.DesiredStatus === "evict" && tag("preempted"),
  isAlive(a) && a.DesiredStatus !== "run" && tag("stopping"),
];

/**
 * @param {Alloc[]} allocs @param {Diagnosis[]} diagnoses the diagnoses of their jobs
 * @param {"Node" | "Job"} related the column that the page's subject does not imply
 */
export function allocTable(allocs, diagnoses, related) {
  /** @param {Alloc} a */
  const diagnosisOf = (a) => diagnoses.find((d) => d.ID === a.JobID && d.Namespace === a.Namespace);
  const affected = new Set(
    diagnoses
      .flatMap((d) => d.Causes ?? [])
      .filter(isOngoing)
      .flatMap((c) => c.AllocIDs ?? []),
  );
  /** @param {Alloc} a */
  const rank = (a) => 2 * +affected.has(a.ID) + +isAlive(a);
  return table({
    label: "Allocations",
    rows: [...allocs].sort((a, b) => rank(b) - rank(a) || b.CreateIndex - a.CreateIndex),
    empty: "No allocations.",
    words: (a) => `${a.ID} ${a.Name} ${a.ClientStatus} ${a.NodeName}`,
    detail: (a) => causesOf(a, diagnosisOf(a))[0]?.Summary,
    columns: {
      Allocation: (a) => link(allocPage(a.ID), a.Name),
      Status: (a) => allocStatus(a, diagnosisOf(a)),
      [related]: (/** @type {Alloc} */ a) =>
        related === "Job"
          ? link(jobPage(a.JobID, a.Namespace), a.JobID)
          : link(nodePage(a.NodeID), a.NodeName || shortId(a.NodeID)),
      ID: (a) => mono(shortId(a.ID)),
      Version: (a) => a.Job?.Version ?? a.JobVersion,
      Created: (a) => timeAgo(a.CreateTime),
    },
  });
}
