// SPDX-License-Identifier: Apache-2.0
// The page of a node: its diagnosis, drain controls, usage, allocations and attributes.
import { allocTable, isAlive } from "../allocs.js";
import { send, url } from "../api.js";
import { csiVolumeTable, instanceTable, pluginLink } from "../csi.js";
import { diagnoseJobsOf, diagnoseNode, healthBadge } from "../diagnosis.js";
import { diagnosisPanel } from "../diagnosis_panel.js";
import { allocPage, dateOf, entries } from "../format.js";
import { action, field } from "../forms.js";
import { allocSource, live } from "../live.js";
import { resolveNodeId } from "../lookup.js";
import { nodeMoves } from "../moves.js";
import { table } from "../table.js";
import { nodeCharts } from "../usage.js";
import { h } from "../vendor/preact.js";
import { bar, detailList, emptyState, link, mono, page, section, timestamp } from "../widgets.js";
import { reservationBars } from "./nodes.js";

/** @param {Machine} n */
function maintenanceActions(n) {
  /** @param {string} what @param {object} body */
  const set = (what, body) => send(url`/v1/node/${n.ID}/${what}`, { NodeID: n.ID, ...body });
  if (n.DrainStrategy)
    return action("Cancel drain", () => set("drain", { DrainSpec: null, MarkEligible: true }));
  return [
    n.SchedulingEligibility === "eligible"
      ? action("Mark ineligible", () => set("eligibility", { Eligibility: "ineligible" }))
      : action("Mark eligible", () => set("eligibility", { Eligibility: "eligible" }), {
          kind: "primary",
        }),
    action(
      "Drain",
      ({ minutes }) => set("drain", { DrainSpec: { Deadline: Number(minutes) * 60e9 } }),
      {
        kind: "danger",
        confirm: `Allocations will be moved away from ${n.Name}. Any that remain at the deadline will be stopped.`,
        fields: field("Deadline in minutes", {
          name: "minutes",
          type: "number",
          min: 1,
          max: 100000,
          required: true,
          defaultValue: 60,
        }),
      },
    ),
  ];
}

/** @param {Machine} n @param {Alloc[]} allocs */
function drainProgress({ DrainStrategy }, allocs) {
  if (!DrainStrategy) return null;
  const { StartedAt, ForceDeadline } = DrainStrategy;
  const done = allocs.filter(
    (a) => !isAlive(a) && dateOf(a.ModifyTime) >= dateOf(StartedAt),
  ).length;
  const total = done + allocs.filter(isAlive).length;
  return detailList({
    "Drain progress": bar({ busy: done }, total, `${done} of ${total} allocations drained`),
    Started: timestamp(StartedAt),
    Deadline:
      ForceDeadline && dateOf(ForceDeadline).getTime() > 0 ? timestamp(ForceDeadline) : "none",
  });
}

/** @param {Machine} n */
const volumeTable = (n) =>
  table({
    label: "Host volumes",
    rows: entries(n.HostVolumes),
    columns: {
      Volume: ([name]) => name,
      Path: ([, v]) => mono(v.Path),
      Access: ([, v]) => (v.ReadOnly ? "read-only" : "read-write"),
    },
  });

/** @param {Machine} n */
const hasCsiPlugin = (n) => entries({ ...n.CSIControllerPlugins, ...n.CSINodePlugins }).length > 0;

/** @param {Machine} n */
const csiPluginTable = (n) =>
  instanceTable(
    { controller: n.CSIControllerPlugins, node: n.CSINodePlugins },
    "Plugin",
    pluginLink,
    () => n,
  );

/** @param {DeviceName} d */
const deviceName = (d) => `${d.Vendor}/${d.Type}/${d.Name}`;

/** @param {Alloc} a @param {string} name @param {string} id */
const holdsDevice = (a, name, id) =>
  isAlive(a) &&
  entries(a.AllocatedResources?.Tasks).some(([, task]) =>
    task.Devices?.some((d) => deviceName(d) === name && d.DeviceIDs?.includes(id)),
  );

/** @param {DeviceGroup[]} groups @param {Alloc[]} allocs */
const deviceTable = (groups, allocs) =>
  table({
    label: "Devices",
    rows: groups.flatMap((g) => (g.Instances ?? []).map((d) => ({ ...d, name: deviceName(g) }))),
    columns: {
      Device: (d) => d.name,
      ID: (d) => mono(d.ID),
      Health: (d) => (d.Healthy ? "healthy" : `unhealthy: ${d.HealthDescription}`),
      Allocation: (d) => {
        const holder = allocs.find((a) => holdsDevice(a, d.name, d.ID));
        return holder && link(allocPage(holder.ID), holder.Name);
      },
    },
  });

/** @param {Machine} n */
const eventTable = (n) =>
  table({
    label: "Events",
    rows: [...(n.Events ?? [])].reverse(),
    columns: { Time: (e) => timestamp(e.Timestamp), Event: (e) => e.Message },
  });

/** @param {Machine} n */
const attributeTable = (n) =>
  table({
    label: "Attributes",
    rows: [
      ...entries(n.Meta).map(([name, value]) => [`meta.${name}`, value]),
      ...entries(n.Attributes),
    ],
    words: (pair) => pair.join(" "),
    columns: {
      // A name may wrap only after a dot.
      Name: ([name]) => name.split(/(?<=\.)/).map((part) => [part, h("wbr")]),
      Value: ([, value]) => mono(value),
    },
  });

/** @param {{n: Machine, diagnosis: Diagnosis, allocs: Alloc[], jobs: Diagnosis[], csi: CsiVolume[]}} data */
const view = ({ n, diagnosis, allocs, jobs, csi }) =>
  page(
    {
      title: n.Name,
      trail: [link("/ui/clients", "Nodes")],
      status: healthBadge(diagnosis),
      actions: maintenanceActions(n),
    },
    diagnosisPanel(diagnosis),
    drainProgress(n, allocs),
    detailList({
      "IP address": n.Attributes?.["unique.network.ip-address"],
      Datacenter: n.Datacenter,
      Rack: n.Meta?.rack,
      "Node pool": n.NodePool,
      Drivers: entries(n.Drivers)
        .filter(([, d]) => d.Detected)
        .map(([name, d]) => (d.Healthy ? name : `${name} (unhealthy)`))
        .join(", "),
      ID: mono(n.ID),
    }),
    nodeMoves(n),
    n.Status === "ready" &&
      section("Resource usage", nodeCharts(n), detailList(reservationBars([{ ...n, diagnosis }]))),
    section(
      "Allocations",
      !allocs.length && diagnosis.Allocations
        ? emptyState("Your token needs the read-job capability to show this node's allocations.")
        : allocTable(allocs, jobs, "Job"),
    ),
    !!n.NodeResources?.Devices?.length &&
      section("Devices", deviceTable(n.NodeResources.Devices, allocs)),
    entries(n.HostVolumes).length > 0 && section("Host volumes", volumeTable(n)),
    csi.length > 0 && section("CSI volumes", csiVolumeTable(csi)),
    hasCsiPlugin(n) && section("CSI plugins", csiPluginTable(n)),
    section("Events", eventTable(n)),
    section("Attributes", attributeTable(n)),
  );

/** @param {string} name a name, an ID or its prefix */
export async function node(name) {
  const id = await resolveNodeId(name);
  const topics = [`Node:${id}`, `Allocation:${id}`];
  return live(
    "*",
    {
      n: { path: url`/v1/node/${id}`, topics: [`Node:${id}`] },
      allocs: allocSource(url`/v1/node/${id}/allocations`, id),
      csi: { path: url`/v1/volumes?type=csi&namespace=*&node_id=${id}`, topics, fallback: [] },
      diagnosis: { load: ({ n }) => diagnoseNode(n), topics, timed: true },
      jobs: { load: ({ allocs }) => diagnoseJobsOf(allocs.filter(isAlive)), topics, timed: true },
    },
    view,
  );
}
