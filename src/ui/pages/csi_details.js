// SPDX-License-Identifier: Apache-2.0
// The pages of a CSI volume and of a CSI plugin.
import { allocTable } from "../allocs.js";
import { url } from "../api.js";
import {
  csiVolumeBadge,
  csiVolumeTable,
  instanceTable,
  pluginBadge,
  pluginLink,
  topologyText,
} from "../csi.js";
import { diagnoseJobsOf } from "../diagnosis.js";
import { allocPage, bytes, jobPage, nodePage, shortId } from "../format.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { badge, detailList, link, mono, page, section, timeAgo } from "../widgets.js";
import { nodeSource } from "./volumes.js";

/** @param {List<Machine>} nodes @param {string} id */
const nodeLink = (nodes, id) =>
  link(nodePage(id), nodes?.find((n) => n.ID === id)?.Name ?? shortId(id));

/** @param {CsiVolume} v @param {List<Machine>} nodes */
const claimTable = (v, nodes) =>
  table({
    label: "Claims",
    rows: [...(v.Claims ?? [])].sort((a, b) => +!a.Status - +!b.Status),
    empty: "No allocation claims this volume.",
    detail: (c) => c.Status,
    columns: {
      Allocation: (c) => link(allocPage(c.AllocID), shortId(c.AllocID)),
      Step: (c) => badge(c.Step, c.Status ? "warn" : c.Step === "mounted" ? "good" : "busy"),
      Since: (c) => timeAgo(c.StepTime),
      Node: (c) => nodeLink(nodes, c.NodeID),
      Job: (c) => link(jobPage(c.JobID, v.Namespace), c.JobID),
      Access: (c) => (c.ReadOnly ? "read-only" : "read-write"),
    },
  });

/** @param {{v: CsiVolume, nodes: List<Machine>, jobs: Diagnosis[]}} data */
const volumeView = ({ v, nodes, jobs }) =>
  page(
    { title: v.ID, trail: [link("/ui/storage", "Volumes")], status: csiVolumeBadge(v) },
    detailList({
      Name: v.Name,
      Namespace: v.Namespace,
      Plugin: pluginLink(v.PluginID),
      "External ID": v.ExternalID && mono(v.ExternalID),
      Size: !!v.Capacity && bytes(v.Capacity),
      "Pending expansion": !!v.NodeExpansionBytes && bytes(v.NodeExpansionBytes),
      Capabilities: v.RequestedCapabilities?.map(
        (c) => `${c.AccessMode} (${c.AttachmentMode})`,
      ).join(", "),
      Topologies: v.Topologies?.map(topologyText).join("; "),
      "On node loss": v.OnNodeLoss,
    }),
    section("Claims", claimTable(v, nodes)),
    section("Used by", allocTable(v.Allocations ?? [], jobs, "Job")),
  );

/** A topic's key cannot contain a colon. @param {string} topic @param {string} id */
const topicOf = (topic, id) => (id.includes(":") ? topic : `${topic}:${id}`);

/** @param {Named} name */
export function volume({ ID, Namespace }) {
  const topics = [topicOf("CSIVolume", ID), "CSIPlugin", "Allocation"];
  return live(
    Namespace,
    {
      v: { path: url`/v1/volume/csi/${ID}?namespace=${Namespace}`, topics, timed: true },
      nodes: nodeSource,
      jobs: { load: ({ v }) => diagnoseJobsOf(v.Allocations ?? []), topics, timed: true },
    },
    volumeView,
  );
}

/** @param {{p: CsiPlugin, volumes: List<CsiVolume>, nodes: List<Machine>, jobs: Diagnosis[]}} data */
function pluginView({ p, volumes, nodes, jobs }) {
  const byId = new Map(nodes?.map((n) => [n.ID, n]));
  const byRole = { controller: p.Controllers, node: p.Nodes };
  return page(
    { title: p.ID, trail: [link("/ui/storage", "Volumes")], status: pluginBadge(p) },
    detailList({
      Provider: p.Provider,
      Version: p.Version,
      "Healthy controllers": `${p.ControllersHealthy}/${p.ControllersExpected}`,
      "Healthy nodes": `${p.NodesHealthy}/${p.NodesExpected}`,
    }),
    section(
      "Instances",
      instanceTable(
        byRole,
        "Node",
        (id) => nodeLink(nodes, id),
        (id) => byId.get(id),
      ),
    ),
    section("Volumes", csiVolumeTable(volumes)),
    section("Allocations", allocTable(p.Allocations ?? [], jobs, "Job")),
  );
}

/** @param {string} id */
export function plugin(id) {
  const topics = [topicOf("CSIPlugin", id)];
  return live(
    "*",
    {
      p: { path: url`/v1/plugin/csi/${id}?namespace=*`, topics, timed: true },
      volumes: {
        path: url`/v1/volumes?type=csi&namespace=*&plugin_id=${id}`,
        topics: [...topics, "CSIVolume"],
        timed: true,
        fallback: null,
      },
      nodes: nodeSource,
      jobs: { load: ({ p }) => diagnoseJobsOf(p.Allocations ?? []), topics, timed: true },
    },
    pluginView,
  );
}
