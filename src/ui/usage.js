// SPDX-License-Identifier: Apache-2.0
// Charts CPU and memory usage. The node supplies recent history, and is then polled.
import { get, url } from "./api.js";
import { RESOURCES, addUp, hostSample } from "./capacity.js";
import { dateOf, localTime } from "./format.js";
import { poll } from "./loader.js";
import { line } from "./vendor/d3.js";
import { h } from "./vendor/preact.js";
import { card, emptyState, loading, muted } from "./widgets.js";

const INTERVAL_MS = 5000;
const MINUTE = 60e9;

/** @param {Sample[]} samples @param {keyof Amount} resource @param {number} limit @param {(n: number) => string} format */
function chart(samples, resource, limit, format) {
  const last = samples[samples.length - 1];
  const peak = Math.max(...samples.map((s) => s[resource]));
  // A node without the memory controller reports zero.
  if (resource === "Memory" && !peak)
    return card(
      h("strong", null, resource),
      h("p", null, muted("The node has not measured any memory usage.")),
    );
  const top = Math.max(limit, peak, 1);
  const span = Math.max(last.Timestamp - samples[0].Timestamp, MINUTE);
  const points = samples.map((s) => [
    100 - (100 * (last.Timestamp - s.Timestamp)) / span,
    100 - (100 * s[resource]) / top,
  ]);
  const path = line()(points);
  /** @param {string} name @param {(fraction: number) => string} label */
  const axis = (name, label) =>
    h(
      "div",
      { class: name },
      [1, 0.5, 0].map((at) => h("span", null, label(at))),
    );
  return h(
    "figure",
    { class: "card" },
    h(
      "figcaption",
      null,
      h("strong", null, resource),
      muted(`${format(last[resource])} of ${format(limit)}, peak ${format(peak)}`),
    ),
    h(
      "div",
      { class: "chart", "aria-hidden": "true" },
      axis("y-axis", (at) => format(at * top)),
      h(
        "svg",
        { viewBox: "0 0 100 100", preserveAspectRatio: "none" },
        h("path", { class: "grid", d: "M0,0H100M0,50H100M0,0V100H100" }),
        h("path", { class: "area", d: `${path}V100H${points[0][0]}Z` }),
        h("path", { class: "series", d: path }),
      ),
      axis("x-axis", (at) => localTime(dateOf(last.Timestamp - at * span)).slice(11)),
    ),
  );
}

/** @param {string} path @param {(response: any) => Sample[]} samplesOf @param {Amount} limits */
function charts(path, samplesOf, limits) {
  /** @param {AbortSignal} signal @param {Sample[]} [previous] */
  async function load(signal, previous = []) {
    const newest = previous.at(-1)?.Timestamp ?? 0;
    // The history also fills the gap that a hidden tab leaves.
    const history = Date.now() * 1e6 - newest > MINUTE ? "&history=true" : "";
    const all = [
      ...previous,
      ...samplesOf(await get(path + history, signal)).filter((s) => s.Timestamp > newest),
    ];
    return all.filter((s) => s.Timestamp > all[all.length - 1].Timestamp - 30 * MINUTE);
  }
  return poll(path, INTERVAL_MS, load, (samples, error) => {
    if (error) return emptyState(`Usage is not available: ${error.message}`);
    if (!samples?.length)
      return samples ? emptyState("No usage has been measured yet.") : loading();
    return h(
      "div",
      { class: "columns" },
      RESOURCES.map(([name, format]) => chart(samples, name, limits[name], format)),
    );
  });
}

/** @param {Alloc} alloc @param {string} task */
export function taskCharts(alloc, task) {
  /** @param {{Tasks: Dict<TaskUsage>}} response */
  function samplesOf({ Tasks }) {
    if (!Tasks?.[task]) return [];
    const { History, Timestamp, ResourceUsage } = Tasks[task];
    const { CpuStats, MemoryStats } = ResourceUsage;
    return [
      ...(History ?? []),
      { Timestamp, CPU: CpuStats.TotalTicks, Memory: MemoryStats.Usage || MemoryStats.RSS },
    ];
  }
  const limits = addUp([alloc.AllocatedResources?.Tasks?.[task] ?? null]);
  return charts(url`/v1/client/allocation/${alloc.ID}/stats?task=${task}`, samplesOf, limits);
}

/** @param {Machine} node */
export const nodeCharts = (node) =>
  charts(
    url`/v1/client/stats?node_id=${node.ID}`,
    (/** @type {HostStats} */ stats) => [...(stats.History ?? []), hostSample(stats)],
    addUp([node.NodeResources]),
  );
