// SPDX-License-Identifier: Apache-2.0
// Adds up the CPU and memory that nodes offer, that allocations reserve and that is really used.
import { get, url } from "./api.js";
import { bytes, megahertz, sum } from "./format.js";
import { bar } from "./widgets.js";

const MAX_MEASURED_NODES = 24;
const CONCURRENT_REQUESTS = 3;
const TIMEOUT_MS = 3000;

/** Each resource with the function that formats it. @type {[keyof Amount, (n: number) => string][]} */
export const RESOURCES = [
  ["CPU", megahertz],
  ["Memory", bytes],
];

/** @param {(Capacity | null)[]} all @returns {Amount} */
export const addUp = (all) => ({
  CPU: sum(all, (c) => c?.Cpu?.CpuShares ?? 0),
  Memory: sum(all, (c) => c?.Memory?.MemoryMB ?? 0) * 2 ** 20,
});

/** Only a usable node accepts new allocations. @param {Machine} n */
export const isUsable = (n) =>
  n.Status === "ready" && !n.Drain && n.SchedulingEligibility === "eligible";

/** @param {Machine[]} nodes @returns {Amount} */
export function allocatable(nodes) {
  const all = addUp(nodes.map((n) => n.NodeResources));
  const withheld = addUp(nodes.map((n) => n.ReservedResources));
  return { CPU: all.CPU - withheld.CPU, Memory: all.Memory - withheld.Memory };
}

/** Returns null if a node has no diagnosis. @param {Diagnosis[]} nodes @returns {Amount | null} */
export const reservedOn = (nodes) =>
  nodes.some((d) => d.Health === "unknown")
    ? null
    : {
        CPU: sum(nodes, (d) => d.ReservedCPU ?? 0),
        Memory: sum(nodes, (d) => d.ReservedMemoryMB ?? 0) * 2 ** 20,
      };

/** The bar and its text show the same quantity. @param {number} part @param {number} whole @param {(n: number) => string} format */
export const capacityBar = (part, whole, format) =>
  bar(
    { [part > 0.9 * whole ? "warn" : "busy"]: part },
    whole,
    `${format(part)} of ${format(whole)}`,
  );

/** @param {HostStats} stats @returns {Sample} */
export const hostSample = (stats) => ({
  Timestamp: stats.Timestamp,
  CPU: stats.CPUTicksConsumed,
  Memory: stats.Memory.Used,
});

/**
 * Measures the real usage of nodes, or of a sample in a large cluster. Node IDs are random, so the
 * lowest ones are a stable, unbiased sample. A node that does not respond is left out.
 * @param {Machine[]} nodes @param {AbortSignal} signal
 */
export async function measureUsage(nodes, signal) {
  const queue = [...nodes].sort((a, b) => a.ID.localeCompare(b.ID)).slice(0, MAX_MEASURED_NODES);
  /** @type {{node: Machine, used: Amount}[]} */
  const measured = [];
  async function measureQueued() {
    for (let node; !signal.aborted && (node = queue.pop());) {
      const used = await get(
        url`/v1/client/stats?node_id=${node.ID}`,
        AbortSignal.timeout(TIMEOUT_MS),
      )
        .then(hostSample)
        .catch(() => null);
      if (used) measured.push({ node, used });
    }
  }
  await Promise.all(Array.from({ length: CONCURRENT_REQUESTS }, measureQueued));
  return measured;
}
