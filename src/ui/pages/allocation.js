// SPDX-License-Identifier: Apache-2.0
// Allocations and their tasks.
import { jobApi, send, url } from "../api.js";
import { allocPage, entries, jobPage, nodePage, shortId } from "../format.js";
import { isAlive, findFailure } from "../health.js";
import { allocSource, live } from "../live.js";
import { LastLines, Log } from "../logs.js";
import { table } from "../table.js";
import { Shell } from "../terminal.js";
import { Charts } from "../usage.js";
import { h } from "../vendor/preact.js";
import {
  action,
  badge,
  detailList,
  link,
  note,
  page,
  row,
  section,
  tabs,
  timeAgo,
} from "../widgets.js";
import { files } from "./files.js";

/** @param {Alloc} a @param {string} task */
const taskPage = (a, task) => allocPage(a.ID) + url`/${task}`;

/** @param {Alloc} a */
const status = (a) => [
  badge(a.ClientStatus),
  a.DeploymentStatus?.Canary && badge("canary", "busy"),
  isAlive(a) && a.DesiredStatus !== "run" && badge("stopping"),
];

/** @param {Alloc[]} allocs */
export const allocTable = (allocs) =>
  table({
    label: "Allocations",
    rows: [...allocs].sort((a, b) => +isAlive(b) - +isAlive(a) || b.CreateIndex - a.CreateIndex),
    empty: "No allocations.",
    words: (a) => `${a.ID} ${a.Name} ${a.ClientStatus} ${a.NodeName}`,
    columns: {
      Allocation: (a) => link(allocPage(a.ID), a.Name),
      Status: status,
      Node: (a) => link(nodePage(a.NodeID), a.NodeName || shortId(a.NodeID)),
      ID: (a) => shortId(a.ID),
      Version: (a) => a.Job?.Version ?? a.JobVersion,
      Created: (a) => timeAgo(a.CreateTime),
    },
  });

/** @param {Alloc} alloc @param {number} others the number of other failing allocations in its group */
export function failureNote(alloc, others = 0) {
  const found = findFailure(alloc);
  if (!found) return null;
  const { task, why } = found;
  return note(
    "bad",
    h(
      "p",
      null,
      h(
        "strong",
        null,
        `Task ${task} on ${alloc.NodeName}${others ? `, and ${others} more` : ""}: `,
      ),
      why,
    ),
    h(LastLines, { alloc, task, key: `${alloc.ID} ${alloc.ModifyIndex}` }),
    row(
      link(`${taskPage(alloc, task)}/logs`, "View log"),
      link(taskPage(alloc, task), "View events"),
    ),
  );
}

/** @param {Alloc} alloc @param {string} task @param {TaskState} state */
const taskSection = (alloc, task, state) =>
  section(
    `Task ${task}`,
    row(
      badge(state.Failed ? "failed" : state.Paused?.endsWith("pause") ? "paused" : state.State),
      `restarts: ${state.Restarts}`,
      link(`${taskPage(alloc, task)}/logs`, "Log"),
      link(`${taskPage(alloc, task)}/fs`, "Files"),
      state.State === "running" && [
        link(`${taskPage(alloc, task)}/terminal`, "Terminal"),
        action(
          "Restart",
          () => send(url`/v1/client/allocation/${alloc.ID}/restart`, { TaskName: task }),
          { question: `Restart task ${task}?` },
        ),
      ],
    ),
    state.State === "running" && h(Charts, { alloc, task }),
    table({
      label: `Events of ${task}`,
      rows: [...(state.Events ?? [])].reverse(),
      columns: {
        When: (e) => timeAgo(e.Time),
        Event: (e) => e.Type,
        Description: (e) => e.DisplayMessage,
      },
    }),
  );

/** @param {Alloc} alloc @param {string} only this task */
const overview = (alloc, only) => [
  failureNote(alloc),
  entries(alloc.TaskStates).map(
    ([task, state]) => (!only || task === only) && taskSection(alloc, task, state),
  ),
  isAlive(alloc) &&
    action("Replace allocation", () => send(url`/v1/allocation/${alloc.ID}/stop`), {
      question: `Stop ${alloc.Name}? A replacement will be scheduled.`,
    }),
];

/** @param {string} id @param {string} task or "" @param {string} tab @param {string} path of a file */
export function allocation(id, task, tab, path = "") {
  /** @param {{alloc: Alloc}} data */
  function view({ alloc }) {
    const home = task ? taskPage(alloc, task) : allocPage(id);
    return [
      detailList({
        Status: status(alloc),
        Job: link(jobPage(alloc.JobID, alloc.Namespace), alloc.JobID),
        Allocation: link(allocPage(id), alloc.Name),
        Node: link(nodePage(alloc.NodeID), alloc.NodeName),
        Created: timeAgo(alloc.CreateTime),
        Ports: alloc.AllocatedResources?.Shared.Ports?.map(
          (p) => `${p.Label} ${p.HostIP}:${p.Value}`,
        ).join(", "),
        "Replaced by":
          alloc.NextAllocation &&
          link(allocPage(alloc.NextAllocation), shortId(alloc.NextAllocation)),
      }),
      tabs(
        "Allocation",
        {
          Overview: home,
          ...(task && { Log: `${home}/logs`, Terminal: `${home}/terminal` }),
          Files: `${home}/fs`,
        },
        tab,
      ),
      tab === "Overview" && overview(alloc, task),
      tab === "Log" && h(Log, { alloc, task, key: "log" }),
      tab === "Terminal" && h(Shell, { alloc, task, key: "shell" }),
      tab === "Files" && files(id, task, path, `${home}/fs`),
    ];
  }
  const alloc = { path: url`/v1/allocation/${id}`, topics: [`Allocation:${id}`] };
  return page(task ? `Task ${task}` : `Allocation ${shortId(id)}`, live("*", { alloc }, view));
}

/** @param {Named} job @param {string} group or "" @param {string} only this task, or "" */
export function exec(job, group, only) {
  const prefix = new URLSearchParams(location.search).get("allocation") ?? "";
  /** @param {{allocs: Alloc[]}} data */
  const view = ({ allocs }) =>
    table({
      label: "Tasks",
      empty: "No matching task is running.",
      rows: allocs
        .filter((a) => a.ID.startsWith(prefix) && (!group || a.TaskGroup === group))
        .flatMap((a) =>
          entries(a.TaskStates)
            .filter(([task, s]) => s.State === "running" && (!only || task === only))
            .map(([task]) => ({ a, task })),
        ),
      columns: {
        Task: ({ a, task }) => link(`${taskPage(a, task)}/terminal`, task),
        Allocation: ({ a }) => a.Name,
        Node: ({ a }) => a.NodeName,
      },
    });
  return page(
    `Open a terminal in ${job.ID}`,
    live(job.Namespace, { allocs: allocSource(jobApi(job, "/allocations"), job.ID) }, view),
  );
}
