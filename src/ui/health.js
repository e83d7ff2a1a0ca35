// SPDX-License-Identifier: Apache-2.0
// Pure functions that summarize the health of jobs and allocations and explain failures.
import { entries, pluralize } from "./format.js";

/** @param {{ClientStatus: string}} a */
export const isAlive = (a) => ["pending", "running", "unknown"].includes(a.ClientStatus);

/** @param {Runs} runs */
export const lastRunFailed = (runs) =>
  new Date(runs.LastFailure ?? 0) > new Date(runs.LastSuccess ?? 0);

/** @param {JobStatus} job */
export function countAllocs(job) {
  const all = job.Allocs ?? [];
  const current = all.filter((a) => isAlive(a) || a.JobVersion === job.Version);
  /** @param {string} status */
  const count = (status) =>
    current.filter((a) => (a.HasPausedTask && isAlive(a) ? "running" : a.ClientStatus) === status)
      .length;
  const good = count("running") + (job.Type.endsWith("batch") ? count("complete") : 0);
  // A system job has no desired count, so the count is derived from its allocations.
  const places = new Set(
    current.filter((a) => isAlive(a) || a.ClientStatus === "failed").map((a) => a.NodeID + a.Group),
  );
  const wanted = job.Type.startsWith("sys") ? Math.max(places.size, good, 1) : job.GroupCountSum;
  const busy = count("pending");
  return {
    good,
    busy,
    wanted,
    bad: Math.min(count("failed") + count("unknown"), Math.max(wanted - good - busy, 0)),
  };
}

/** @param {JobStatus} job @returns {[Tone, string]} */
export function jobHealth(job) {
  const { good, busy, bad, wanted } = countAllocs(job);
  const deployment = job.LatestDeployment?.JobVersion === job.Version ? job.LatestDeployment : null;
  if (job.Stop) return ["idle", "stopped"];
  if (job.Runs) return lastRunFailed(job.Runs) ? ["bad", "last run failed"] : ["good", "ready"];
  if (bad || job.Allocs?.some((a) => a.Restarting && isAlive(a))) return ["bad", "failing"];
  if (deployment?.Status === "failed") return ["bad", "update failed"];
  if (job.Status === "dead") return ["idle", "ended"];
  if (deployment?.RequiresPromotion && !deployment.AllAutoPromote)
    return ["busy", "needs promotion"];
  if (good + busy < wanted) return [good ? "busy" : "bad", "not placed"];
  if (deployment?.IsActive) return ["busy", "updating"];
  return busy ? ["busy", "starting"] : ["good", "healthy"];
}

/** @param {Alloc} a */
const isUnhealthy = (a) => a.DeploymentStatus?.Healthy === false && !a.DeploymentStatus.Recovered;

/**
 * Returns the allocation's failing task and the reason, or undefined if there is none.
 * @param {Alloc} a
 */
export function findFailure(a) {
  const tasks = entries(a.TaskStates);
  const late = a.ClientDescription.includes("max_run_duration");
  const found =
    tasks.find(([, t]) => t.Failed) ??
    tasks.find(([, t]) => t.State === "pending" && t.Restarts && !t.Paused) ??
    (isUnhealthy(a) || late ? tasks[0] : undefined);
  if (!found) return undefined;
  const [task, state] = found;
  const words = (state.Events ?? [])
    .filter((e) => e.Type !== "Alloc Unhealthy")
    .slice(-2)
    .map((e) => e.DisplayMessage)
    .join(". ");
  const why = late
    ? a.ClientDescription
    : state.State === "running"
      ? "The task is running but did not become healthy in time"
      : words;
  return { task, why, restarts: state.Restarts };
}

/** @param {Metric} m */
export const placementReasons = (m) => [
  ...(m.NodesEvaluated
    ? []
    : [
        "No node is ready in the job's datacenters and node pool. Start one, or make one eligible.",
      ]),
  ...entries(m.ConstraintFiltered).map(
    ([what, n]) =>
      `${pluralize(n, "node")} excluded by: ${what}. Change the job, or add a node that fits.`,
  ),
  ...entries(m.DimensionExhausted).map(
    ([what, n]) =>
      `Not enough ${what} on ${pluralize(n, "node")}. Request less, stop other jobs, or add a node.`,
  ),
  ...(m.QuotaExhausted ?? []).map((what) => `The namespace's quota is exhausted: ${what}.`),
];
