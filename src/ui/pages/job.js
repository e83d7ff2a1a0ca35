// SPDX-License-Identifier: Apache-2.0
// The page of a job. Its overview lists problems first, and then groups and allocations.
import { base64, jobApi, send, url } from "../api.js";
import { diff } from "../diff.js";
import { groupBy, jobPage } from "../format.js";
import { lastRunFailed, findFailure } from "../health.js";
import { allocSource, live } from "../live.js";
import { table } from "../table.js";
import {
  action,
  badge,
  bar,
  detailList,
  field,
  navigate,
  link,
  note,
  page,
  row,
  section,
  tabs,
  timeAgo,
} from "../widgets.js";
import { allocTable, failureNote } from "./allocation.js";
import { deployment, deployments } from "./deployments.js";
import { definition } from "./editor.js";
import { evalTable, placementFailures } from "./evaluations.js";
import { instances } from "./lists.js";
import { variableList } from "./variables.js";

/** @typedef {{job: Job, allocs: Alloc[], evals: Evaluation[], latest: Deployment | null, history: JobHistory, children: JobStub[], summary: Summary}} Data */
/** @typedef {{Versions: Job[], Diffs: List<Diff>}} JobHistory */

/** @param {Job} job @param {number} version */
const revert = (job, version) =>
  action(
    `Revert to version ${version}`,
    () => send(jobApi(job, "/revert"), { JobVersion: version, EnforcePriorVersion: job.Version }),
    { question: `Run version ${version} of ${job.ID} again?` },
  );

/** @param {Job} job */
const awaitsDispatch = (job) => Boolean(job.ParameterizedJob) && !job.Dispatched;

/** @param {Data} data */
function problemSection({ job, allocs, evals, latest, history }) {
  const failed = latest?.Status === "failed" && latest.JobVersion === job.Version;
  const failing = allocs.filter(
    (a) =>
      ((a.DesiredStatus === "run" && !a.NextAllocation) ||
        (failed && a.JobVersion === job.Version)) &&
      findFailure(a),
  );
  const waiting =
    evals.find((e) => e.Status === "blocked") ??
    (allocs.length ? undefined : evals.find((e) => e.FailedTGAllocs));
  const good = history.Versions.find((v) => v.Stable && !v.Stop && v.Version !== job.Version);
  if (job.Stop || !(failing.length || waiting || failed)) return null;
  failing.sort((a, b) => b.CreateIndex - a.CreateIndex);
  return section(
    "Current problems",
    [...groupBy(failing, (a) => a.TaskGroup).values()]
      .slice(0, 3)
      .map((all) => failureNote(all[0], all.length - 1)),
    failed && !failing.length && note("bad", latest.StatusDescription),
    waiting && placementFailures(waiting.FailedTGAllocs),
    row(
      good && revert(job, good.Version),
      link(`${jobPage(job.ParentID || job.ID, job.Namespace)}/definition`, "Edit the job"),
    ),
  );
}

/** @param {Job} job @param {Alloc[]} allocs */
function groups(job, allocs) {
  const running = groupBy(
    allocs.filter((a) => a.ClientStatus === "running"),
    (a) => a.TaskGroup,
  );
  /** @param {string} Group @param {number} count */
  const scale = (Group, count) =>
    action(
      "Scale",
      (values) => send(jobApi(job, "/scale"), { Target: { Group }, Count: Number(values.count) }),
      {
        fields: field(`Count of ${Group}`, {
          name: "count",
          type: "number",
          min: 0,
          required: true,
          defaultValue: count,
        }),
      },
    );
  return table({
    label: "Groups",
    rows: job.TaskGroups,
    columns: {
      Group: (g) => link(jobPage(job.ID, job.Namespace) + url`/${g.Name}`, g.Name),
      Running: (g) => {
        const good = running.get(g.Name)?.length ?? 0;
        return job.Type === "service" ? bar({ good }, g.Count, `${good}/${g.Count}`) : good;
      },
      Count: (g) => (job.Type === "service" && !job.Stop ? scale(g.Name, g.Count) : g.Count),
      Tasks: (g) => g.Tasks.map((t) => `${t.Name} (${t.Driver})`).join(", "),
    },
  });
}

/** @param {Job} job */
function dispatch(job) {
  const { MetaRequired, MetaOptional, Payload } = job.ParameterizedJob ?? {};
  const keys = [...(MetaRequired ?? []), ...(MetaOptional ?? [])];
  const fields = [
    keys.map((key, i) => field(key, { name: `meta${i}`, required: MetaRequired?.includes(key) })),
    Payload !== "forbidden" &&
      field("Payload", { name: "payload", required: Payload === "required" }, "textarea"),
  ];
  return action(
    "Dispatch",
    async (values) => {
      const Meta = Object.fromEntries(
        keys.map((key, i) => [key, values[`meta${i}`]]).filter(([, value]) => value),
      );
      const response = await send(jobApi(job, "/dispatch"), {
        Meta,
        Payload: base64(values.payload ?? ""),
      });
      navigate(jobPage(response.DispatchedJobID, job.Namespace));
    },
    { fields },
  );
}

/** @param {Data} data */
function runs({ job, children, summary: { Runs } }) {
  const rows = children
    .filter((c) => c.ParentID === job.ID)
    .sort((a, b) => b.SubmitTime - a.SubmitTime);
  return section(
    "Runs",
    Runs &&
      lastRunFailed(Runs) &&
      note("bad", "The last run did not succeed. Open it below to see why."),
    Runs &&
      detailList({
        Succeeded: Runs.Succeeded,
        Failed: Runs.Failed,
        Skipped: Runs.Skipped,
        Missed: Runs.Missed,
        "Last success": timeAgo(Runs.LastSuccess),
      }),
    !job.Stop &&
      (awaitsDispatch(job)
        ? dispatch(job)
        : action("Launch now", () => send(jobApi(job, "/periodic/force")))),
    table({
      label: "Runs",
      rows,
      empty: "No recent runs.",
      words: (c) => `${c.ID} ${c.JobSummary.Outcome}`,
      columns: {
        Run: (c) => link(jobPage(c.ID, c.Namespace), c.ID.slice(job.ID.length + 1)),
        Status: (c) => badge((c.Status === "dead" && c.JobSummary.Outcome) || c.Status),
        Launched: (c) => timeAgo(c.SubmitTime),
      },
    }),
  );
}

/** @param {Data} data */
function overview(data) {
  const { job, allocs, latest } = data;
  const { Periodic: clock } = job;
  const start = () =>
    send(jobApi(job), {
      Job: { ...job, Stop: false },
      EnforceIndex: true,
      JobModifyIndex: job.JobModifyIndex,
    });
  return [
    problemSection(data),
    job.StatusDescription && note("bad", job.StatusDescription),
    detailList({
      Status: badge(job.Stop ? "stopped" : job.Status),
      Type: job.Type,
      Version: job.Version,
      Changed: timeAgo(job.SubmitTime),
      Namespace: job.Namespace,
      Datacenters: job.Datacenters.join(", "),
      Schedule: clock && `${clock.Specs?.join(", ") || clock.Spec} (${clock.TimeZone})`,
      "Launched by": job.ParentID && link(jobPage(job.ParentID, job.Namespace), job.ParentID),
    }),
    row(
      job.Stop
        ? action("Start job", start)
        : action("Stop job", () => send(jobApi(job), {}, "DELETE"), {
            question: `Stop ${job.ID} and all its tasks?`,
          }),
    ),
    latest && latest.Status !== "successful" && deployment(latest),
    clock || awaitsDispatch(job)
      ? runs(data)
      : [section("Groups", groups(job, allocs)), section("Allocations", allocTable(allocs))],
  ];
}

/** @param {{history: JobHistory}} data */
const versions = ({ history: { Versions, Diffs } }) =>
  Versions.map((v, i) =>
    section(
      `Version ${v.Version}`,
      row(
        timeAgo(v.SubmitTime),
        v.Stable && badge("stable", "good"),
        v.VersionTag && badge(v.VersionTag.Name, "idle"),
        i ? revert(Versions[0], v.Version) : badge("current"),
      ),
      v.StatusDescription && note("bad", v.StatusDescription),
      Diffs?.[i] && diff(Diffs[i]),
    ),
  );

/** @param {Named} name @param {string} part the URL segment that names a tab or a group */
function content(name, part) {
  const ns = name.Namespace;
  /** @param {string} rest @param {string} topic */
  const at = (rest, topic) => ({ path: jobApi(name, rest), topics: [`${topic}:${name.ID}`] });
  const allocs = allocSource(jobApi(name, "/allocations"), name.ID);
  const evals = at("/evaluations", "Evaluation");
  const history = { path: `${jobApi(name, "/versions")}&diffs=true`, topics: [`Job:${name.ID}`] };
  const children = {
    ...history,
    path: url`/v1/jobs?namespace=${ns}&prefix=${name.ID}/`,
    fallback: [],
  };
  switch (part) {
    case "":
    case "dispatch":
      return live(
        ns,
        {
          job: at("", "Job"),
          summary: at("/summary", "Job"),
          latest: at("/deployment", "Deployment"),
          allocs,
          evals,
          history,
          children,
        },
        overview,
      );
    case "definition":
      return definition(name);
    case "versions":
      return live(ns, { history }, versions);
    case "deployments":
      return live(ns, { all: at("/deployments", "Deployment") }, deployments);
    case "evaluations":
      return live(ns, { evals }, evalTable);
    case "services":
      return live(ns, { all: { ...at("/services", "Service"), fallback: [] } }, instances);
    case "variables":
      return variableList(`nomad/jobs/${name.ID}`, ns);
    default:
      return live(ns, { allocs }, (/** @type {{allocs: Alloc[]}} */ data) =>
        allocTable(
          data.allocs.filter((a) => [a.TaskGroup, "allocations", "clients"].includes(part)),
        ),
      );
  }
}

/** @param {Named} name @param {string} part */
export function job(name, part) {
  const home = jobPage(name.ID, name.Namespace);
  const others = [
    "Definition",
    "Versions",
    "Deployments",
    "Allocations",
    "Evaluations",
    "Services",
  ];
  const links = {
    Overview: home,
    ...Object.fromEntries(others.map((tab) => [tab, `${home}/${tab.toLowerCase()}`])),
  };
  return page(
    name.ID,
    tabs(
      "Job",
      links,
      others.find((tab) => tab.toLowerCase() === part) ?? (part ? "" : "Overview"),
    ),
    content(name, part),
  );
}
