// SPDX-License-Identifier: Apache-2.0
// Lists all types of volumes and the CSI plugins, and shows a dynamic host volume.
import { allocTable } from "../allocs.js";
import { url } from "../api.js";
import { csiVolumeTable, pluginTable } from "../csi.js";
import { diagnoseJobsOf } from "../diagnosis.js";
import { bytes, compareNames, entries, nodePage, shortId } from "../format.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { badge, detailList, link, mono, page, section } from "../widgets.js";

export const nodeSource = { path: "/v1/nodes", topics: ["Node"], timed: true, fallback: null };

/** A volume is only as available as its node. @param {string} state @param {Machine} [node] */
function volumeBadge(state, node) {
  if (state !== "ready" || !node) return badge(state);
  if (node.Status !== "ready") return badge(`node ${node.Status}`, "bad");
  if (node.Drain) return badge("node draining", "warn");
  return node.SchedulingEligibility === "eligible"
    ? badge(state, "good")
    : badge("node ineligible", "warn");
}

/** @param {List<Machine>} nodes @returns {Record<string, (v: Volume) => View>} */
function volumeFacts(nodes) {
  const byId = new Map(nodes?.map((n) => [n.ID, n]));
  return {
    Status: (v) => volumeBadge(v.State, byId.get(v.NodeID)),
    Node: (v) => link(nodePage(v.NodeID), byId.get(v.NodeID)?.Name ?? shortId(v.NodeID)),
    Size: (v) => (v.CapacityBytes ? bytes(v.CapacityBytes) : "no limit"),
    Plugin: (v) => v.PluginID,
    Namespace: (v) => v.Namespace,
  };
}

/** @param {List<Volume>} rows @param {List<Machine>} nodes */
const dynamicTable = (rows, nodes) =>
  table({
    label: "Dynamic volumes",
    rows: rows ?? [],
    words: (v) => `${v.Name} ${v.ID}`,
    empty: rows
      ? 'No dynamic volumes. Create one with "nomad volume create".'
      : "Your token needs the host-volume-read capability to list dynamic volumes.",
    columns: {
      Volume: (v) => link(url`/ui/storage/volumes/dynamic/${v.ID}@${v.Namespace}`, v.Name),
      ...volumeFacts(nodes),
    },
  });

/** @param {List<Machine>} nodes */
const configuredTable = (nodes) =>
  table({
    label: "Configured volumes",
    rows: (nodes ?? [])
      .flatMap((node) => entries(node.HostVolumes).map(([name, v]) => ({ ...v, name, node })))
      .filter((v) => !v.ID)
      .sort((a, b) => compareNames(a.name, b.name)),
    words: (v) => `${v.name} ${v.node.Name} ${v.Path}`,
    empty: nodes
      ? "No node has a host_volume block in its configuration."
      : "Your token needs node:read to list configured volumes.",
    columns: {
      Volume: (v) => v.name,
      Status: (v) => volumeBadge("ready", v.node),
      Node: (v) => link(nodePage(v.node.ID), v.node.Name),
      Path: (v) => mono(v.Path),
      Access: (v) => (v.ReadOnly ? "read-only" : "read-write"),
    },
  });

/** @param {{rows: List<Volume>, nodes: List<Machine>}} data */
const lists = ({ rows, nodes }) => [
  section("Dynamic volumes", dynamicTable(rows, nodes)),
  section("Configured volumes", configuredTable(nodes)),
];

/** @param {{rows: List<CsiVolume>, plugins: List<CsiPlugin>}} data */
const csiLists = ({ rows, plugins }) => [
  section("CSI volumes", csiVolumeTable(rows)),
  section("CSI plugins", pluginTable(plugins)),
];

const csiSource = { topics: ["CSIVolume", "CSIPlugin"], timed: true, fallback: null };

// CSI has its own event stream, because a token may be allowed the topics of only one type.
export const volumes = () =>
  page(
    { title: "Volumes" },
    live(
      "*",
      {
        rows: { path: "/v1/volumes?type=host&namespace=*", topics: ["HostVolume"], fallback: null },
        nodes: nodeSource,
      },
      lists,
    ),
    live(
      "*",
      {
        rows: { ...csiSource, path: "/v1/volumes?type=csi&namespace=*" },
        plugins: { ...csiSource, path: "/v1/plugins?type=csi" },
      },
      csiLists,
    ),
  );

/** @param {{v: Volume, nodes: List<Machine>, jobs: Diagnosis[]}} data */
const detail = ({ v, nodes, jobs }) =>
  page(
    { title: v.Name, trail: [link("/ui/storage", "Volumes")] },
    detailList({
      ...Object.fromEntries(entries(volumeFacts(nodes)).map(([name, of]) => [name, of(v)])),
      Path: mono(v.HostPath),
    }),
    section("Used by", allocTable(v.Allocations ?? [], jobs, "Job")),
  );

/** @param {Named} name */
export function volume({ ID, Namespace }) {
  const topics = [`HostVolume:${ID}`, "Allocation"];
  return live(
    Namespace,
    {
      v: { path: url`/v1/volume/host/${ID}?namespace=${Namespace}`, topics },
      nodes: nodeSource,
      jobs: { load: ({ v }) => diagnoseJobsOf(v.Allocations ?? []), topics, timed: true },
    },
    detail,
  );
}
