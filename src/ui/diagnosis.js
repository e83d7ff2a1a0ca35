// SPDX-License-Identifier: Apache-2.0
// Fetches the servers' diagnoses of jobs and nodes. The UI does not judge health itself: an object
// without a diagnosis has the health "unknown", which is never green.
import { get, getOptional, url } from "./api.js";
import { compareNames, groupBy } from "./format.js";
import { badge, bar, muted } from "./widgets.js";

/** The most urgent health comes first. @type {Record<Health, Tone>} */
const TONES = {
  failing: "bad",
  degraded: "warn",
  progressing: "busy",
  unknown: "idle",
  healthy: "good",
  inactive: "idle",
};
export const HEALTHS = /** @type {Health[]} */ (Object.keys(TONES));
export const JOB_TOPICS = ["Job", "Allocation", "Deployment", "Evaluation"];
/** The number of jobs whose causes are fetched for one table of allocations. */
const MAX_DETAILED_JOBS = 10;

/** @param {{Health: Health}} d */
export const toneOf = (d) => TONES[d.Health] ?? "idle";
/** @param {{Health: Health}} d */
export const needsAttention = (d) => d.Health === "failing" || d.Health === "degraded";
/** Distinguishes a present condition from history. @param {{Health: Health}} d */
export const isOngoing = (d) => needsAttention(d) || d.Health === "progressing";
/** @param {Diagnosis} a @param {Diagnosis} b */
export const byUrgency = (a, b) =>
  HEALTHS.indexOf(a.Health) - HEALTHS.indexOf(b.Health) ||
  compareNames(a.Name || a.ID, b.Name || b.ID);

/** @param {Diagnosis} d */
export const healthBadge = (d) => badge(d.Status, toneOf(d));

/** The bar of a job that needs attention has no green part. @param {Diagnosis} d */
export function healthBar({ Health, Runs, Desired, Healthy = 0, Starting, Failing }) {
  if (Runs) {
    const total = Runs.Succeeded + Runs.Failed;
    return muted(total ? `${Runs.Succeeded} of ${total} runs succeeded` : "No finished runs");
  }
  return Desired
    ? bar(
        { [needsAttention({ Health }) ? "idle" : "good"]: Healthy, busy: Starting, bad: Failing },
        Desired,
        `${Healthy}/${Desired}`,
      )
    : null;
}

/** @param {{ID: string, Namespace?: string, Status?: string}} object @returns {Diagnosis} */
export const undiagnosed = (object) => ({
  Namespace: "",
  Status: "unknown",
  ...object,
  Health: "unknown",
  Summary: "The health is unknown, because the servers returned no diagnosis.",
});

/** @param {Named} job @returns {Promise<Diagnosis>} */
export const diagnoseJob = async (job) =>
  (await getOptional(url`/v1/jobs/diagnosis?namespace=${job.Namespace}&job=${job.ID}`))?.[0] ??
  undiagnosed(job);

/** @param {Machine} node @returns {Promise<Diagnosis>} */
export const diagnoseNode = async (node) =>
  (await getOptional(url`/v1/nodes/diagnosis?node=${node.ID}`))?.[0] ?? undiagnosed(node);

/**
 * Returns brief diagnoses, including the jobs that the token may list but not read.
 * @param {string} namespace @returns {Promise<Diagnosis[]>}
 */
export async function diagnoseJobs(namespace) {
  /** @type {[List<Diagnosis>, List<{Name: string}>]} */
  const [rows, namespaces] = await Promise.all([
    getOptional(url`/v1/jobs/diagnosis?namespace=${namespace}`),
    namespace === "*" ? getOptional("/v1/namespaces") : null,
  ]);
  /** @param {string} filter */
  const listPath = (filter) =>
    url`/v1/jobs?namespace=${namespace}&filter=${`ParentID == ""${filter}`}`;
  if (!rows?.length) return (await get(listPath(""))).map(undiagnosed);
  const covered = new Set(rows.map((d) => d.Namespace));
  const others = namespaces?.map((n) => n.Name).filter((name) => !covered.has(name));
  if (!others?.length) return rows;
  const listed = await getOptional(listPath(` and Namespace matches "^(${others.join("|")})$"`));
  return [...rows, ...(listed ?? []).map(undiagnosed)];
}

/** Returns a brief diagnosis for each node, in the same order. @param {Machine[]} nodes */
export async function diagnoseNodes(nodes) {
  /** @type {List<Diagnosis>} */
  const rows = nodes.length ? await getOptional("/v1/nodes/diagnosis") : [];
  const byId = new Map(rows?.map((d) => [d.ID, d]));
  return nodes.map((node) => byId.get(node.ID) ?? undiagnosed(node));
}

/**
 * Returns diagnoses for the jobs of these allocations, with a bounded number of requests. A job is
 * omitted if it is not healthy and its causes were not fetched.
 * @param {Alloc[]} allocs
 */
export async function diagnoseJobsOf(allocs) {
  const jobs = groupBy(allocs, (a) => `${a.Namespace} ${a.JobID}`);
  /** @type {List<Diagnosis>} */
  const brief =
    jobs.size > MAX_DETAILED_JOBS ? await getOptional("/v1/jobs/diagnosis?namespace=*") : [];
  const healthy = brief?.filter((d) => d.Health === "healthy") ?? [];
  for (const d of healthy) jobs.delete(`${d.Namespace} ${d.ID}`);
  const detailed = [...jobs.values()]
    .slice(0, MAX_DETAILED_JOBS)
    .map(([a]) => diagnoseJob({ ID: a.JobID, Namespace: a.Namespace }));
  return [...healthy, ...(await Promise.all(detailed))];
}
