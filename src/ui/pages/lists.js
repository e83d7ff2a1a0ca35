// SPDX-License-Identifier: Apache-2.0
// Read-only pages for services, volumes and servers.
import { url } from "../api.js";
import { allocPage, bytes, jobPage, nodePage, shortId } from "../format.js";
import { live } from "../live.js";
import { table } from "../table.js";
import { badge, detailList, link, note, page, section } from "../widgets.js";
import { allocTable } from "./allocation.js";

const NO_SERVICE =
  'No service is registered. A service block with provider = "nomad" in a job adds one.';

/** @param {{all: Service[]}} data */
export const instances = ({ all }) =>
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
      Tags: (s) => s.Tags?.join(", "),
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
      Service: (s) => link(url`/ui/services/${s.ServiceName}@${s.Namespace}`, s.ServiceName),
      Namespace: (s) => s.Namespace,
      Tags: (s) => s.Tags?.join(", "),
    },
  });

export const services = () =>
  page(
    "Services",
    live("*", { spaces: { path: "/v1/services?namespace=*", topics: ["Service"] } }, serviceTable),
  );

/** @param {Named} name */
export const service = ({ ID, Namespace }) =>
  page(
    ID,
    live(
      Namespace,
      { all: { path: url`/v1/service/${ID}?namespace=${Namespace}`, topics: [`Service:${ID}`] } },
      instances,
    ),
  );

/** @type {Record<string, (v: Volume) => View>} */
const VOLUME_COLUMNS = {
  Volume: (v) => link(url`/ui/storage/volumes/dynamic/${v.ID}@${v.Namespace}`, v.Name),
  State: (v) => badge(v.State),
  Node: (v) => link(nodePage(v.NodeID), shortId(v.NodeID)),
  Size: (v) => (v.CapacityBytes ? bytes(v.CapacityBytes) : "no limit"),
  Plugin: (v) => v.PluginID,
  Namespace: (v) => v.Namespace,
};

/** @param {{rows: Volume[]}} data */
const volumeTable = ({ rows }) =>
  table({
    label: "Volumes",
    rows,
    columns: VOLUME_COLUMNS,
    words: (v) => `${v.Name} ${v.ID}`,
    empty: 'No volumes. Create one with "nomad volume create".',
  });

export const volumes = () =>
  page(
    "Volumes",
    live(
      "*",
      { rows: { path: "/v1/volumes?type=host&namespace=*", topics: ["HostVolume"] } },
      volumeTable,
    ),
  );

/** @param {{v: Volume}} data */
const volumeDetail = ({ v }) =>
  page(
    v.Name,
    detailList({
      ...Object.fromEntries(Object.entries(VOLUME_COLUMNS).map(([name, of]) => [name, of(v)])),
      Directory: v.HostPath,
    }),
    section("Used by", allocTable(v.Allocations ?? [])),
  );

/** @param {Named} name */
export const volume = ({ ID, Namespace }) =>
  live(
    Namespace,
    {
      v: {
        path: url`/v1/volume/host/${ID}?namespace=${Namespace}`,
        topics: [`HostVolume:${ID}`, "Allocation"],
      },
    },
    volumeDetail,
  );

/** @param {{all: {Members: Member[]}, leader: string}} data */
const serverTable = ({ all, leader }) => [
  !leader &&
    note(
      "bad",
      "The cluster has no leader, so writes fail. A majority of the servers must be running and able to reach each other.",
    ),
  table({
    label: "Servers",
    rows: all.Members,
    columns: {
      Server: (m) => m.Name,
      Status: (m) => [
        badge(m.Status),
        leader.replace(/[[\]]/g, "") === `${m.Tags.rpc_addr ?? m.Addr}:${m.Tags.port}` &&
          badge("leader"),
      ],
      Address: (m) => m.Addr,
      Region: (m) => m.Tags.region,
      Datacenter: (m) => m.Tags.dc,
      Version: (m) => m.Tags.release ?? m.Tags.build,
    },
  }),
];

export const servers = () =>
  page(
    "Servers",
    live(
      "*",
      {
        all: { path: "/v1/agent/members", topics: [] },
        leader: { path: "/v1/status/leader?stale", topics: [], fallback: "" },
      },
      serverTable,
    ),
  );
