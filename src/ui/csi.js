// SPDX-License-Identifier: Apache-2.0
// The links, states and tables of CSI, which the pages of storage, nodes and allocations share.
import { url } from "./api.js";
import { allocPage, entries, shortId } from "./format.js";
import { table } from "./table.js";
import { badge, link } from "./widgets.js";

/** @param {Named} v */
const csiVolumeLink = (v) => link(url`/ui/storage/volumes/csi/${v.ID}@${v.Namespace}`, v.ID);
/** @param {string} id */
export const pluginLink = (id) => link(url`/ui/storage/plugins/${id}`, id);

/** Returns links to the CSI volumes that the allocation's group requests. @param {Alloc} a */
export function allocVolumeLinks(a) {
  const index = a.Name.slice(a.Name.lastIndexOf("["));
  const links = entries(a.Job?.TaskGroups.find((g) => g.Name === a.TaskGroup)?.Volumes)
    .filter(([, q]) => q.Type === "csi")
    .map(([, q]) =>
      csiVolumeLink({ ID: q.Source + (q.PerAlloc ? index : ""), Namespace: a.Namespace }),
    );
  return links.length > 0 && links.map((one, i) => [i > 0 && ", ", one]);
}

/** A healthy plugin does not imply healthy claims, so this is never green. @param {CsiVolume} v */
export const csiVolumeBadge = (v) =>
  v.Deleting
    ? badge("deleting", "warn")
    : v.Schedulable
      ? badge("schedulable")
      : badge("unschedulable", "bad");

/** @param {CsiPlugin} p */
export function pluginBadge(p) {
  if (!p.NodesHealthy || (p.ControllerRequired && !p.ControllersHealthy))
    return badge("unavailable");
  return p.NodesHealthy < p.NodesExpected || p.ControllersHealthy < p.ControllersExpected
    ? badge("degraded", "warn")
    : badge("healthy", "good");
}

/** @param {List<CsiVolume>} rows */
export const csiVolumeTable = (rows) =>
  table({
    label: "CSI volumes",
    rows: rows ?? [],
    words: (v) => `${v.ID} ${v.Name} ${v.PluginID} ${v.Namespace}`,
    empty: rows
      ? "No CSI volumes."
      : "Your token needs the csi-list-volume capability to list CSI volumes.",
    columns: {
      Volume: csiVolumeLink,
      Status: csiVolumeBadge,
      Plugin: (v) => pluginLink(v.PluginID),
      Writers: (v) => v.CurrentWriters,
      Readers: (v) => v.CurrentReaders,
      Namespace: (v) => v.Namespace,
    },
  });

/** @param {List<CsiPlugin>} rows */
export const pluginTable = (rows) =>
  table({
    label: "CSI plugins",
    rows: rows ?? [],
    words: (p) => `${p.ID} ${p.Provider}`,
    empty: rows
      ? "No job has a csi_plugin block."
      : "Your token needs plugin:list to list CSI plugins.",
    columns: {
      Plugin: (p) => pluginLink(p.ID),
      Status: pluginBadge,
      Provider: (p) => p.Provider,
      "Healthy controllers": (p) => `${p.ControllersHealthy}/${p.ControllersExpected}`,
      "Healthy nodes": (p) => `${p.NodesHealthy}/${p.NodesExpected}`,
    },
  });

/** @param {Topology | null} [t] */
export const topologyText = (t) =>
  entries(t?.Segments)
    .map((pair) => pair.join("="))
    .join(", ");

/**
 * Lists the instances of one plugin by node, or those of one node by plugin.
 * @param {Record<"controller" | "node", Dict<CsiInstance> | undefined>} byRole
 * @param {"Node" | "Plugin"} column the kind of the keys
 * @param {(key: string) => View} linkOf
 * @param {(key: string) => Machine | undefined} nodeOf
 */
export function instanceTable(byRole, column, linkOf, nodeOf) {
  const rows = entries(byRole).flatMap(([role, all]) =>
    entries(all).map(([key, one]) => {
      // The last report of a node that is not ready is out of date.
      const status = nodeOf(key)?.Status ?? "ready";
      const fault = status !== "ready" ? `node ${status}` : one.Healthy ? "" : "unhealthy";
      return { ...one, key, role, fault };
    }),
  );
  return table({
    label: "Plugin instances",
    rows: rows.sort((a, b) => +!a.fault - +!b.fault),
    empty: "No instance is running.",
    detail: (x) => !x.Healthy && x.HealthDescription,
    columns: {
      [column]: (/** @type {{key: string}} */ x) => linkOf(x.key),
      Status: (x) => (x.fault ? badge(x.fault, "bad") : badge("healthy", "good")),
      Type: (x) => x.role,
      Allocation: (x) => x.AllocID && link(allocPage(x.AllocID), shortId(x.AllocID)),
      Topology: (x) => topologyText(x.NodeInfo?.AccessibleTopology),
    },
  });
}
