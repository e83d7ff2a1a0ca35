// SPDX-License-Identifier: Apache-2.0
// Adds up the CPU and memory that nodes offer, that allocations reserve and that is really used.
import { isAlive } from "./allocs.js";
import { get, url } from "./api.js";
import { bytes, entries, megahertz, sum } from "./format.js";
import { allocSource } from "./live.js";
import { bar } from "./widgets.js";

const MAX_MEASURED_NODES = 24;
const CONCURRENT_REQUESTS = 3;
const TIMEOUT_MS = 3000;

/** Each resource with the function that formats it. @type {[keyof Amount, (n: number) => string][]} */
export const RESOURCES = [
  ["CPU", megahertz],
  ["Memory", bytes],
];

const ALIVE = 'ClientStatus == "running" or ClientStatus == "pending" or ClientStatus == "unknown"';
/** The active allocations of all namespaces, or null if the token may not list them. */
export const reservationSource = {
  ...allocSource(
    url`/v1/allocations?namespace=*&resources=true&task_states=false&filter=${ALIVE}`,
    "*",
  ),
  fallback: null,
};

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

/** @param {Machine[]} nodes @param {Alloc[]} allocs may include those of other nodes */
export function reservedOn(nodes, allocs) {
  const ids = new Set(nodes.map((n) => n.ID));
  const active = allocs.filter((a) => ids.has(a.NodeID) && isAlive(a));
  return addUp(active.flatMap((a) => entries(a.AllocatedResources?.Tasks).map(([, task]) => task)));
}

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
    for (let node; !signal.aborted && (node = queue.pop()); ) {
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
