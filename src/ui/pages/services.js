// SPDX-License-Identifier: Apache-2.0
// Lists services and their instances.
import { url } from "../api.js";
import { allocPage, jobPage, nodePage, servicePage, shortId } from "../format.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { badge, link, page, tag } from "../widgets.js";

/** Registrations have only the ID of their node, and a token may lack the right to list nodes. */
export const nodeNameSource = { path: "/v1/nodes", topics: [], fallback: [] };

const NO_SERVICE =
  'No service is registered. A service block with provider = "nomad" in a job adds one.';

/** @param {{all: Service[], nodes: Machine[]}} data */
export const instances = ({ all, nodes }) =>
  table({
    label: "Instances",
    rows: all,
    empty: NO_SERVICE,
    words: (s) => `${s.ServiceName} ${s.Address} ${s.Tags}`,
    columns: {
      Service: (s) => s.ServiceName,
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

/** @param {{spaces: {Namespace: string, Services: Service[]}[]}} data */
const serviceTable = ({ spaces }) =>
  table({
    label: "Services",
    rows: spaces.flatMap(({ Namespace, Services }) => Services.map((s) => ({ ...s, Namespace }))),
    empty: NO_SERVICE,
    words: (s) => `${s.ServiceName} ${s.Tags}`,
    columns: {
      Service: (s) => link(servicePage(s.ServiceName, s.Namespace), s.ServiceName),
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
    { title: ID, trail: [link("/ui/services", "Services")] },
    live(
      Namespace,
      {
        all: { path: url`/v1/service/${ID}?namespace=${Namespace}`, topics: [`Service:${ID}`] },
        nodes: nodeNameSource,
      },
      instances,
    ),
  );
