// SPDX-License-Identifier: Apache-2.0
// Lists the nodes of each datacenter with their health and reserved capacity.
import { RESOURCES, allocatable, capacityBar, isUsable, reservedOn } from "../capacity.js";
import { HEALTHS, diagnoseNodes, healthBadge } from "../diagnosis.js";
import { compareNames, groupBy, nodePage } from "../format.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { detailList, emptyState, link, muted, page, section } from "../widgets.js";

/** @typedef {Machine & {diagnosis: Diagnosis}} Row */

/** Returns a bar for each resource, by label. @param {Row[]} nodes */
export function reservationBars(nodes) {
  const [reserved, whole] = [reservedOn(nodes.map((n) => n.diagnosis)), allocatable(nodes)];
  return Object.fromEntries(
    RESOURCES.map(([name, format]) => [
      `${name} reserved`,
      reserved ? capacityBar(reserved[name], whole[name], format) : muted("unknown"),
    ]),
  );
}

/** @param {string} name @param {Row[]} rows */
function datacenter(name, rows) {
  const usable = rows.filter(isUsable);
  /** @param {string} label */
  const barColumn = (label) => ({
    [label]: (/** @type {Row} */ n) =>
      n.Status === "ready" ? reservationBars([n])[label] : muted("unavailable"),
  });
  /** @param {Row} n */
  const rank = (n) =>
    n.diagnosis.Health === "healthy" ? HEALTHS.length : HEALTHS.indexOf(n.diagnosis.Health);
  return section(
    `Datacenter ${name}`,
    detailList({
      "Usable nodes": `${usable.length} of ${rows.length}`,
      ...(usable.length > 0 && reservationBars(usable)),
    }),
    table({
      label: `Nodes in ${name}`,
      rows: rows.sort(
        (a, b) =>
          rank(a) - rank(b) ||
          compareNames(a.Rack ?? "", b.Rack ?? "") ||
          compareNames(a.Name, b.Name),
      ),
      words: (n) => `${n.Name} ${n.ID} ${n.Rack ?? ""} ${n.NodePool} ${n.diagnosis.Status}`,
      detail: (n) => n.diagnosis.Health !== "healthy" && n.diagnosis.Summary,
      columns: {
        Node: (n) => link(nodePage(n.ID), n.Name),
        Status: (n) => healthBadge(n.diagnosis),
        Allocations: (n) => n.diagnosis.Health !== "unknown" && (n.diagnosis.Allocations ?? 0),
        ...barColumn("CPU reserved"),
        ...barColumn("Memory reserved"),
        ...(rows.some((n) => n.Rack) && { Rack: (n) => n.Rack }),
        "Node pool": (n) => n.NodePool,
      },
    }),
  );
}

/** @param {{nodes: Machine[], diagnoses: Diagnosis[]}} data */
function view({ nodes, diagnoses }) {
  if (!nodes.length)
    return emptyState(
      "No node has joined. Start an agent with client { enabled = true } and these servers.",
    );
  const rows = nodes
    .map((n, i) => ({ ...n, diagnosis: diagnoses[i] }))
    .sort((a, b) => compareNames(a.Datacenter, b.Datacenter));
  return [...groupBy(rows, (n) => n.Datacenter)].map(([name, members]) =>
    datacenter(name, members),
  );
}

export const nodeList = () =>
  page(
    { title: "Nodes" },
    live(
      "*",
      {
        nodes: { path: "/v1/nodes?resources=true", topics: ["Node"] },
        diagnoses: {
          load: ({ nodes }) => diagnoseNodes(nodes),
          topics: ["Node", "Allocation"],
          timed: true,
        },
      },
      view,
    ),
  );
