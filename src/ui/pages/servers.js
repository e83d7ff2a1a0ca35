// SPDX-License-Identifier: Apache-2.0
// Lists the servers and marks the leader.
import { live } from "../live.js";
import { table } from "../table.js";
import { badge, note, page, tag } from "../widgets.js";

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
          tag("leader"),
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
    { title: "Servers" },
    live(
      "*",
      {
        all: { path: "/v1/agent/members", topics: [], timed: true },
        leader: { path: "/v1/status/leader?stale", topics: [], timed: true, fallback: "" },
      },
      serverTable,
    ),
  );
