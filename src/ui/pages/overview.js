// SPDX-License-Identifier: Apache-2.0
// The start page: jobs and nodes that need attention, running deployments, and capacity.
import { url } from "../api.js";
import {
  RESOURCES,
  addUp,
  allocatable,
  capacityBar,
  isUsable,
  measureUsage,
  reservedOn,
} from "../capacity.js";
import {
  JOB_TOPICS,
  byUrgency,
  diagnoseJobs,
  diagnoseNodes,
  healthBadge,
  healthBar,
  isOngoing,
  needsAttention,
  toneOf,
  undiagnosed,
} from "../diagnosis.js";
import { groupBy, jobPage, nodePage, pluralize, sum } from "../format.js";
import { live } from "../live.js";
import { poll } from "../loader.js";
import { table } from "../table.js";
import { h } from "../vendor/preact.js";
import { badge, emptyState, link, muted, note, page, primaryLink, section } from "../widgets.js";
import { NO_JOBS, unknownHealthNote } from "./jobs.js";

const USAGE_INTERVAL_MS = 15000;

/** @param {string} title @param {View[]} content */
const tile = (title, ...content) => h("div", { class: "card tile" }, h("h2", null, title), content);
/** @param {View} value @param {View} unit */
const headline = (value, unit) => h("p", null, h("strong", null, value), " ", muted(unit));

/** @param {string} title @param {string} href @param {List<Diagnosis>} all */
function healthTile(title, href, all) {
  if (!all) return tile(title, muted(`Your token may not list ${title.toLowerCase()}.`));
  const groups = [...groupBy([...all].sort(byUrgency), (d) => d.Health)];
  return tile(
    title,
    headline(all.length, link(href, "View all")),
    h(
      "p",
      { class: "counts" },
      groups.map(([health, members]) => badge(`${members.length} ${health}`, toneOf(members[0]))),
    ),
  );
}

/** @param {Machine[]} usable @param {Amount | null} reserved @param {{node: Machine, used: Amount}[]} [measured] */
function capacityTiles(usable, reserved, measured) {
  const whole = allocatable(usable);
  const physical = addUp((measured ?? []).map((m) => m.node.NodeResources));
  const sample =
    measured?.length && measured.length < usable.length
      ? ` on ${measured.length} of ${usable.length} nodes`
      : "";
  /** @param {string} label @param {View} value */
  const gauge = (label, value) => h("div", { class: "gauge" }, muted(label), value);
  return RESOURCES.map(([name, format]) =>
    tile(
      `${name} of ${pluralize(usable.length, "usable node")}`,
      gauge(
        "Reserved",
        reserved ? capacityBar(reserved[name], whole[name], format) : "Not available",
      ),
      gauge(
        `Used${sample}`,
        measured?.length
          ? capacityBar(
              sum(measured, (m) => m.used[name]),
              physical[name],
              format,
            )
          : measured
            ? "Not available"
            : "Measuring…",
      ),
    ),
  );
}

/** @param {Diagnosis} d */
const jobLink = (d) => [
  link(jobPage(d.ID, d.Namespace), d.ID),
  d.Namespace !== "default" && muted(` in ${d.Namespace}`),
];
/** @param {Diagnosis} d */
const summaryOf = (d) => d.Summary;

/** @param {Diagnosis[]} jobs */
const jobSection = (jobs) =>
  section(
    "Jobs that need attention",
    unknownHealthNote(jobs),
    (!jobs.length || jobs.some((d) => d.Health !== "unknown")) &&
      table({
        label: "Jobs",
        rows: jobs.filter(needsAttention).sort(byUrgency),
        pageSize: 10,
        empty: jobs.length ? "No problems have been reported." : NO_JOBS,
        columns: { Job: jobLink, Status: healthBadge, Allocations: healthBar },
        detail: summaryOf,
      }),
  );

/** @param {Diagnosis[]} nodes */
const nodeSection = (nodes) =>
  section(
    "Nodes that need attention",
    table({
      label: "Nodes",
      rows: nodes.filter((d) => isOngoing(d) || d.Health === "unknown").sort(byUrgency),
      pageSize: 5,
      empty: nodes.length ? "No node is down or draining." : "No node has joined yet.",
      columns: { Node: (d) => link(nodePage(d.ID), d.Name), Status: healthBadge },
      detail: summaryOf,
    }),
  );

/** @param {Deployment[]} deployments @param {Diagnosis[]} jobs */
function deploymentSection(deployments, jobs) {
  const byPage = new Map(jobs.map((d) => [jobPage(d.ID, d.Namespace), d]));
  const rows = deployments.map(({ JobID: ID, Namespace, JobVersion }) => ({
    ...(byPage.get(jobPage(ID, Namespace)) ?? undiagnosed({ ID, Namespace })),
    JobVersion,
  }));
  return section(
    "Running deployments",
    table({
      label: "Deployments",
      rows: rows.sort(byUrgency),
      pageSize: 5,
      empty: "No deployment is running.",
      columns: {
        Job: (d) => [jobLink(d), muted(` v${d.JobVersion}`)],
        Status: healthBadge,
        Allocations: healthBar,
      },
    }),
  );
}

/** @param {{jobs: List<Diagnosis>, nodes: List<Machine>, nodeHealth: Diagnosis[], deployments: List<Deployment>}} data */
function view({ jobs, nodes, nodeHealth, deployments }) {
  if (!jobs && !nodes)
    return emptyState(
      link("/ui/settings/tokens", "Sign in"),
      " with a token that may list jobs or nodes.",
    );
  const usable = nodes?.filter(isUsable) ?? [];
  const ids = new Set(usable.map((n) => n.ID));
  return [
    nodes && !usable.length && note("bad", "No node accepts new allocations."),
    poll(
      "tiles",
      USAGE_INTERVAL_MS,
      (signal) => measureUsage(usable, signal),
      (measured) =>
        h(
          "div",
          { class: "tiles" },
          healthTile("Jobs", "/ui/jobs", jobs),
          healthTile("Nodes", "/ui/clients", nodes && nodeHealth),
          nodes &&
            capacityTiles(
              usable,
              reservedOn(nodeHealth.filter((d) => ids.has(d.ID))),
              measured?.filter((m) => ids.has(m.node.ID)),
            ),
        ),
    ),
    h(
      "div",
      { class: "columns sections", key: "lists" },
      jobs && jobSection(jobs),
      h(
        "div",
        null,
        nodes && nodeSection(nodeHealth),
        deployments && deploymentSection(deployments, jobs ?? []),
      ),
    ),
  ];
}

const ACTIVE = 'Status != "successful" and Status != "failed" and Status != "cancelled"';

export const overview = () =>
  page(
    { title: "Overview", actions: primaryLink("/ui/jobs/run", "Run a job") },
    live(
      "*",
      {
        jobs: {
          load: () => diagnoseJobs("*"),
          topics: [...JOB_TOPICS, "Node"],
          timed: true,
          fallback: null,
        },
        nodes: { path: "/v1/nodes?resources=true", topics: ["Node"], fallback: null },
        nodeHealth: {
          load: ({ nodes }) => diagnoseNodes(nodes ?? []),
          topics: ["Node", "Allocation"],
          timed: true,
        },
        deployments: {
          path: url`/v1/deployments?namespace=*&filter=${ACTIVE}`,
          topics: ["Deployment"],
          fallback: null,
        },
      },
      view,
    ),
  );
