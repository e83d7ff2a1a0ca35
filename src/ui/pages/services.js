// SPDX-License-Identifier: Apache-2.0
// Lists services and their instances.
import { get, getOptional, jobApi, url } from "../api.js";
import {
  allocPage,
  groupBy,
  jobPage,
  nodePage,
  qualifiedName,
  servicePage,
  shortId,
} from "../format.js";
import { live } from "../live.js";
import { poll } from "../loader.js";
import { table } from "../table.js";
import { TONES, badge, link, page, tag } from "../widgets.js";

/** Registrations have only the ID of their node, and a token may lack the right to list nodes. */
export const nodeNameSource = { path: "/v1/nodes", topics: [], fallback: [] };

const NO_SERVICE =
  'No service is registered. A service with provider = "nomad" is registered while its allocation runs.';

/** @param {{all: Service[], nodes: Machine[], allocs: Alloc[]}} data */
export const instances = ({ all, nodes, allocs }) =>
  table({
    label: "Instances",
    rows: all,
    empty: NO_SERVICE,
    words: (s) => `${s.ServiceName} ${s.Address} ${s.Tags}`,
    columns: {
      Service: (s) => [
        s.ServiceName,
        " ",
        allocs.find((a) => a.ID === s.AllocID)?.DeploymentStatus?.Canary && tag("canary"),
      ],
      Address: (s) =>
        link(
          allocPage(s.AllocID),
          `${s.Address.includes(":") ? `[${s.Address}]` : s.Address}:${s.Port}`,
        ),
      Checks: (s) => s.Status && badge(s.Status),
      Job: (s) => link(jobPage(s.JobID, s.Namespace), s.JobID),
      Node: (s) =>
        link(nodePage(s.NodeID), nodes.find((n) => n.ID === s.NodeID)?.Name ?? shortId(s.NodeID)),
      Tags: (s) => s.Tags?.map(tag),
    },
  });

/** The list of services has no check results, so each displayed row polls its own. @param {Service} s */
function instanceCounts(s) {
  const path = url`/v1/service/${s.ServiceName}?namespace=${s.Namespace}&critical=include`;
  /** @param {Service[] | undefined} all @param {Error} [error] */
  const view = (all, error) =>
    error
      ? badge("unknown", "idle")
      : [...groupBy(all ?? [], (one) => one.Status || "without checks")].map(([status, members]) =>
          badge(`${members.length} ${status}`, TONES[status]),
        );
  return poll(path, 10000, (signal) => get(path, signal), view);
}

/** @param {{all: Service[]}} data @returns {Promise<Alloc[]>} */
async function loadAllocs({ all }) {
  const lists = [...groupBy(all, (s) => s.JobID)].map(([ID, [{ Namespace }]]) =>
    getOptional(jobApi({ ID, Namespace }, "/allocations")),
  );
  return (await Promise.all(lists)).flatMap((list) => list ?? []);
}

/** @param {{spaces: {Namespace: string, Services: Service[]}[]}} data */
const serviceTable = ({ spaces }) =>
  table({
    label: "Services",
    rows: spaces.flatMap(({ Namespace, Services }) => Services.map((s) => ({ ...s, Namespace }))),
    empty: NO_SERVICE,
    words: (s) => `${s.ServiceName} ${s.Tags}`,
    columns: {
      Service: (s) => link(servicePage(s.ServiceName, s.Namespace), s.ServiceName),
      Instances: instanceCounts,
      Namespace: (s) => s.Namespace,
      Tags: (s) => s.Tags?.map(tag),
    },
  });

export const services = () =>
  page(
    { title: "Services" },
    live("*", { spaces: { path: "/v1/services?namespace=*", topics: ["Service"] } }, serviceTable),
  );

/** @param {Named} name */
export const service = ({ ID, Namespace }) =>
  page(
    { title: qualifiedName({ ID, Namespace }), trail: [link("/ui/services", "Services")] },
    live(
      Namespace,
      {
        all: {
          path: url`/v1/service/${ID}?namespace=${Namespace}&critical=include`,
          topics: [`Service:${ID}`],
          timed: true,
        },
        nodes: nodeNameSource,
        allocs: { load: loadAllocs, topics: [`Service:${ID}`, "Deployment"] },
      },
      instances,
    ),
  );
