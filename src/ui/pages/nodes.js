// SPDX-License-Identifier: Apache-2.0
// Lists nodes by datacenter and rack, and shows a single node with its drain controls.
import { send, url } from "../api.js";
import { dateOf, entries, groupBy, megabytes, megahertz, nodePage, pluralize } from "../format.js";
import { isAlive } from "../health.js";
import { allocSource, live } from "../live.js";
import { table } from "../table.js";
import { reserved } from "../usage.js";
import { h } from "../vendor/preact.js";
import {
  action,
  badge,
  bar,
  detailList,
  field,
  link,
  note,
  page,
  row,
  section,
  timeAgo,
} from "../widgets.js";
import { allocTable } from "./allocation.js";

/** @param {Machine} n */
const status = (n) =>
  badge(
    n.Status !== "ready"
      ? n.Status
      : n.Drain
        ? "draining"
        : n.SchedulingEligibility === "eligible"
          ? "ready"
          : "ineligible",
  );

/** @param {Machine[]} nodes @param {Alloc[]} allocs the active allocations on these nodes */
function capacityBars(nodes, allocs) {
  const [mhz, mb] = reserved(allocs);
  /** @param {number} good @param {(c: Capacity) => number} of @param {(n: number) => string} text */
  function meter(good, of, text) {
    const all = nodes.reduce(
      (sum, n) =>
        sum +
        (n.NodeResources ? of(n.NodeResources) : 0) -
        (n.ReservedResources ? of(n.ReservedResources) : 0),
      0,
    );
    return bar({ good }, all, `${text(Math.max(all - good, 0))} of ${text(all)} free`);
  }
  return h(
    "div",
    { class: "room" },
    meter(mhz, (c) => c.Cpu?.CpuShares ?? 0, megahertz),
    meter(mb, (c) => c.Memory?.MemoryMB ?? 0, megabytes),
  );
}

/** @param {{nodes: Machine[], allocs: Alloc[]}} data */
function nodeCards({ nodes, allocs }) {
  const living = groupBy(allocs.filter(isAlive), (a) => a.NodeID);
  /** @param {Machine} n */
  const on = (n) => living.get(n.ID) ?? [];
  /** @param {Machine} n */
  const card = (n) =>
    h(
      "div",
      { class: "card", key: n.ID },
      row(link(nodePage(n.ID), n.Name), status(n)),
      pluralize(on(n).length, "allocation"),
      capacityBars([n], on(n)),
    );
  const { compare } = new Intl.Collator("en", { numeric: true });
  if (!nodes.length)
    return "No node has joined. Start an agent with client { enabled = true } and these servers.";
  nodes.sort(
    (a, b) =>
      compare(a.Datacenter, b.Datacenter) ||
      compare(a.Rack ?? "", b.Rack ?? "") ||
      compare(a.Name, b.Name),
  );
  return [...groupBy(nodes, (n) => n.Datacenter)].map(([datacenter, all]) => {
    const ready = all.filter((n) => n.Status === "ready");
    return section(
      datacenter,
      `${ready.length} of ${pluralize(all.length, "node")} up`,
      capacityBars(ready, ready.flatMap(on)),
      [...groupBy(all, (n) => n.Rack ?? "")].map(([rack, members]) => [
        rack && h("h3", null, `Rack ${rack}`),
        h("div", { class: "cards" }, members.map(card)),
      ]),
    );
  });
}

export function nodeList() {
  const nodes = { path: "/v1/nodes?resources=true", topics: ["Node"] };
  const living =
    'ClientStatus == "running" or ClientStatus == "pending" or ClientStatus == "unknown"';
  const allocs = allocSource(
    url`/v1/allocations?namespace=*&resources=true&task_states=false&filter=${living}`,
    "*",
  );
  return page("Nodes", live("*", { nodes, allocs }, nodeCards));
}

/** @param {Machine} n @param {Alloc[]} allocs */
function maintenance(n, allocs) {
  /** @param {string} what @param {object} body */
  const set = (what, body) => send(url`/v1/node/${n.ID}/${what}`, { NodeID: n.ID, ...body });
  const left = allocs.filter(isAlive).length;
  const eligible = n.SchedulingEligibility === "eligible";
  if (n.DrainStrategy) {
    const { StartedAt, ForceDeadline } = n.DrainStrategy;
    const good = allocs.filter(
      (a) => !isAlive(a) && dateOf(a.ModifyTime) >= dateOf(StartedAt),
    ).length;
    return note(
      "busy",
      bar({ good }, good + left, `${good} of ${good + left} allocations drained`),
      h(
        "p",
        null,
        "Allocations are drained as their replacements become healthy.",
        ForceDeadline && [" Remaining allocations will be stopped ", timeAgo(ForceDeadline), "."],
      ),
      action("Cancel drain", () => set("drain", { DrainSpec: null, MarkEligible: true })),
    );
  }
  return [
    !eligible &&
      note(
        "busy",
        left
          ? "The node is ineligible for new allocations."
          : "The node is empty and can be shut down.",
      ),
    row(
      action(
        "Drain",
        ({ minutes }) => set("drain", { DrainSpec: { Deadline: Number(minutes) * 60e9 } }),
        {
          question: `Drain all allocations from ${n.Name}?`,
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
      action(eligible ? "Mark ineligible" : "Mark eligible", () =>
        set("eligibility", { Eligibility: eligible ? "ineligible" : "eligible" }),
      ),
    ),
  ];
}

/** @param {{n: Machine, allocs: Alloc[]}} data */
const detail = ({ n, allocs }) =>
  page(
    n.Name,
    detailList({
      Status: status(n),
      Datacenter: n.Datacenter,
      Rack: n.Meta?.rack,
      "Node pool": n.NodePool,
      Address: n.HTTPAddr,
      ID: n.ID,
    }),
    capacityBars([n], allocs.filter(isAlive)),
    section("Maintenance", maintenance(n, allocs)),
    section("Allocations", allocTable(allocs)),
    section(
      "Events",
      table({
        label: "Events",
        rows: [...(n.Events ?? [])].reverse(),
        columns: { When: (e) => timeAgo(e.Timestamp), Event: (e) => e.Message },
      }),
    ),
    section(
      "Attributes",
      table({
        label: "Attributes",
        rows: [
          ...entries(n.Meta).map(([name, value]) => [`meta.${name}`, value]),
          ...entries(n.Attributes),
        ],
        words: (pair) => pair.join(" "),
        columns: { Name: ([name]) => name, Value: ([, value]) => value },
      }),
    ),
  );

/** @param {string} id */
export const node = (id) =>
  live(
    "*",
    {
      n: { path: url`/v1/node/${id}`, topics: [`Node:${id}`] },
      allocs: allocSource(url`/v1/node/${id}/allocations`, id),
    },
    detail,
  );
