// SPDX-License-Identifier: Apache-2.0
// The pages of an allocation and of its tasks.
import { allocStatus, allocTone, causesOf, isAlive, unfinishedTag } from "../allocs.js";
import { jobApi, send, url } from "../api.js";
import { allocVolumeLinks } from "../csi.js";
import { diagnoseJob } from "../diagnosis.js";
import { diagnosisPanel } from "../diagnosis_panel.js";
import {
  allocPage,
  entries,
  jobPage,
  nodePage,
  pluralize,
  qualifiedName,
  shortId,
  taskPage,
} from "../format.js";
import { action, dangerZone } from "../forms.js";
import { allocSource, live } from "../live.js";
import { Log, lastLines } from "../logs.js";
import { resolveAllocId } from "../lookup.js";
import { table } from "../table.js";
import { Shell } from "../terminal.js";
import { taskCharts } from "../usage.js";
import { h } from "../vendor/preact.js";
import {
  badge,
  detailList,
  link,
  mono,
  muted,
  page,
  section,
  tabs,
  timestamp,
} from "../widgets.js";
import { checkSection } from "./checks.js";
import { files } from "./files.js";

/** @typedef {{alloc: Alloc, diagnosis: Diagnosis}} Data */

/** The task states of such an allocation are only the last ones that its node reported. @param {Alloc} alloc */
const isUnreachable = (alloc) => ["lost", "unknown"].includes(alloc.ClientStatus);

/** @param {Alloc} alloc @param {string} task */
const eventTable = (alloc, task) =>
  table({
    label: `Events of ${task}`,
    rows: [...(alloc.TaskStates?.[task]?.Events ?? [])].reverse(),
    columns: {
      Time: (e) => timestamp(e.Time),
      Event: (e) => e.Type,
      Description: (e) => e.DisplayMessage,
    },
  });

/** @param {Data} data @param {string} task @param {TaskState} state */
function taskSection({ alloc, diagnosis }, task, state) {
  const current = isUnreachable(alloc) && state.State !== "dead" ? "unknown" : state.State;
  const running = current === "running" && isAlive(alloc);
  const status = state.Failed ? "failed" : state.Paused?.endsWith("pause") ? "paused" : current;
  const logIsShown = causesOf(alloc, diagnosis).some(
    (c) => c.HasLogs && c.AllocID === alloc.ID && c.Task === task,
  );
  /** @param {string} text @param {string} path */
  const button = (text, path) =>
    h("a", { class: "button", href: `${taskPage(alloc.ID, task)}/${path}` }, text);
  const restart = () => send(url`/v1/client/allocation/${alloc.ID}/restart`, { TaskName: task });
  return h(
    "section",
    { key: `task ${task}` },
    h(
      "div",
      { class: "card-title" },
      h("h2", null, `Task ${task}`),
      badge(status, status === "running" ? allocTone(alloc, diagnosis) : undefined),
      unfinishedTag(alloc, state.End),
      muted(pluralize(state.Restarts, "restart")),
      h(
        "div",
        { class: "actions" },
        button("Log", "logs"),
        button("Files", "fs"),
        running && [
          button("Terminal", "terminal"),
          action("Restart", restart, {
            kind: "danger",
            confirm: `Task ${task} will be stopped and started again.`,
          }),
        ],
      ),
    ),
    running && taskCharts(alloc, task),
    state.Failed && !logIsShown && lastLines(alloc.ID, task),
    eventTable(alloc, task),
  );
}

/** Shows the causes in the job's diagnosis that apply to this allocation. @param {Data} data */
function allocPanel({ alloc, diagnosis }) {
  // The evidence of a shared cause describes one allocation, which the panel links to.
  const Causes = causesOf(alloc, diagnosis);
  if (!Causes.length) return null;
  const [{ Health, Summary }] = Causes;
  return diagnosisPanel({ Health: Health === "healthy" ? "inactive" : Health, Summary, Causes });
}

/** @param {Data} data @param {string} only this task, or "" */
function overview(data, only) {
  const { alloc } = data;
  return [
    allocPanel(data),
    detailList({
      ID: mono(shortId(alloc.ID)),
      Node: link(nodePage(alloc.NodeID), alloc.NodeName),
      "Job version": alloc.Job?.Version,
      Created: timestamp(alloc.CreateTime),
      Ports: alloc.AllocatedResources?.Shared.Ports?.map(
        (p) => `${p.Label} ${p.HostIP}:${p.Value}`,
      ).join(", "),
      "CSI volumes": allocVolumeLinks(alloc),
      Description: isUnreachable(alloc)
        ? `The servers lost contact with node ${alloc.NodeName}.`
        : !isAlive(alloc) && alloc.ClientDescription,
      "Replaced by":
        alloc.NextAllocation &&
        link(allocPage(alloc.NextAllocation), shortId(alloc.NextAllocation)),
    }),
    isAlive(alloc) && checkSection(alloc),
    entries(alloc.TaskStates).map(
      ([task, state]) => (!only || task === only) && taskSection(data, task, state),
    ),
    isAlive(alloc) &&
      dangerZone(
        "Stop allocation",
        `Stopping ${alloc.Name} shuts down its tasks and schedules a replacement.`,
        () => send(url`/v1/allocation/${alloc.ID}/stop`),
      ),
  ];
}

/** @param {string} prefix @param {string} task or "" @param {string} tab @param {string} path of a file */
export async function allocation(prefix, task, tab, path = "") {
  const id = await resolveAllocId(prefix);
  const home = task ? taskPage(id, task) : allocPage(id);
  const links = {
    Overview: home,
    ...(task && { Log: `${home}/logs`, Terminal: `${home}/terminal` }),
    Files: `${home}/fs`,
  };
  /** @param {Data} data */
  function view(data) {
    const { alloc, diagnosis } = data;
    const trail = [
      link("/ui/jobs", "Jobs"),
      link(jobPage(alloc.JobID, alloc.Namespace), qualifiedName({ ...alloc, ID: alloc.JobID })),
      task && link(allocPage(id), alloc.Name),
    ];
    return page(
      { title: task ? `Task ${task}` : alloc.Name, trail, status: allocStatus(alloc, diagnosis) },
      tabs("Allocation", links, tab),
      tab === "Overview" && overview(data, task),
      tab === "Log" && [
        h(Log, { allocId: id, task, key: "log" }),
        section("Task events", eventTable(alloc, task)),
      ],
      tab === "Terminal" && h(Shell, { alloc, task, key: "shell" }),
      tab === "Files" && files(id, task, path, `${home}/fs`),
    );
  }
  const topics = [`Allocation:${id}`];
  /** @param {Data} data */
  const load = ({ alloc }) => diagnoseJob({ ID: alloc.JobID, Namespace: alloc.Namespace });
  return live(
    "*",
    {
      alloc: { path: url`/v1/allocation/${id}`, topics },
      diagnosis: { load, topics, timed: true },
    },
    view,
  );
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
        Task: ({ a, task }) => link(`${taskPage(a.ID, task)}/terminal`, task),
        Allocation: ({ a }) => a.Name,
        Node: ({ a }) => a.NodeName,
      },
    });
  return page(
    { title: `Open a terminal in ${job.ID}` },
    live(job.Namespace, { allocs: allocSource(jobApi(job, "/allocations"), job.ID) }, view),
  );
}
