// SPDX-License-Identifier: Apache-2.0
// The page of a job: the heading and tabs, and the data that each tab reads.
import { allocTable } from "../allocs.js";
import { get, isForbidden, jobApi, url } from "../api.js";
import { JOB_TOPICS, diagnoseJob, healthBadge } from "../diagnosis.js";
import { diagnosisPanel } from "../diagnosis_panel.js";
import { capitalize, jobPage, qualifiedName } from "../format.js";
import { allocSource, live } from "../live.js";
import { loadOnce } from "../loader.js";
import { detailList, link, note, page, tabs, timestamp } from "../widgets.js";
import { deployments } from "./deployments.js";
import { definition } from "./editor.js";
import { evalTable } from "./evaluations.js";
import { primaryAction } from "./job_actions.js";
import { jobOverview } from "./job_overview.js";
import { jobVersions } from "./job_versions.js";
import { instances, nodeNameSource } from "./services.js";
import { variableList } from "./variables.js";

const TABS = ["definition", "versions", "deployments", "allocations", "evaluations", "services"];

/** @typedef {{job: Job | null, diagnosis: Diagnosis, latest: Deployment | null}} Common */

/** @template T @param {Named} name @param {string} rest @param {string} topic @param {T} fallback */
const jobSource = (name, rest, topic, fallback) => ({
  path: jobApi(name, rest),
  topics: [`${topic}:${name.ID}`],
  fallback,
});

/**
 * Returns a tab's own sources, and its view, which also receives the common data.
 * @param {Named} name @param {string} part the URL segment that names a tab or a group
 * @returns {[object, (data: any) => View]}
 */
function selectTab(name, part) {
  const allocs = allocSource(jobApi(name, "/allocations"), name.ID);
  const all = jobSource(name, "/deployments", "Deployment", []);
  const topics = [`Job:${name.ID}`];
  const children = {
    path: url`/v1/jobs?namespace=${name.Namespace}&prefix=${name.ID}/`,
    topics,
    fallback: [],
  };
  const history = { path: `${jobApi(name, "/versions")}&diffs=true`, topics };
  /** @param {Common & {allocs: Alloc[]}} data */
  const groupAllocs = ({ allocs, diagnosis }) =>
    allocTable(
      allocs.filter((a) => [a.TaskGroup, "allocations", "clients"].includes(part)),
      [diagnosis],
      "Node",
    );
  switch (part) {
    case "":
    case "dispatch":
      return [{ allocs, children }, jobOverview];
    case "definition":
      return [{}, ({ opened, job }) => definition(opened, job)];
    case "versions":
      return [{ history, all }, jobVersions];
    case "deployments":
      return [{ all }, deployments];
    case "evaluations":
      return [{ evals: jobSource(name, "/evaluations", "Evaluation", []) }, evalTable];
    case "services":
      return [
        { all: jobSource(name, "/services", "Service", []), nodes: nodeNameSource, allocs },
        instances,
      ];
    case "variables":
      return [{}, () => variableList(`nomad/jobs/${name.ID}`, name.Namespace)];
    default:
      return [{ allocs }, groupAllocs];
  }
}

/** Shows the list entry of a job that cannot be read, or throws the reason. @param {Named} name */
async function listedJob(name) {
  const error = await get(jobApi(name)).then(
    () => null,
    (e) => e,
  );
  /** @type {JobStub[]} */
  const stubs = isForbidden(error)
    ? await get(url`/v1/jobs?namespace=${name.Namespace}&prefix=${name.ID}`)
    : [];
  const stub = stubs.find((j) => j.ID === name.ID);
  if (!stub) throw error ?? new Error("The job could not be read. Reload the page.");
  return [
    diagnosisPanel({
      Health: "unknown",
      Summary: "Your token needs the read-job capability to show this job's health.",
    }),
    detailList({
      Status: stub.Status,
      Type: stub.Type,
      Submitted: timestamp(stub.SubmitTime),
      Namespace: stub.Namespace,
    }),
  ];
}

/** @param {Named} name @param {string} part */
export function job(name, part) {
  const home = jobPage(name.ID, name.Namespace);
  const links = {
    Overview: home,
    ...Object.fromEntries(TABS.map((tab) => [capitalize(tab), `${home}/${tab}`])),
  };
  const [sources, tabView] = selectTab(name, part);
  const title = qualifiedName(name);
  /** The editor keeps this version, even if the job changes or disappears. @type {Job | null} */
  let opened = null;
  /** @param {Common} data */
  function view(data) {
    const { job, diagnosis, latest } = data;
    const trail = [
      link("/ui/jobs", "Jobs"),
      job?.ParentID && link(jobPage(job.ParentID, job.Namespace), job.ParentID),
    ];
    const heading = { title, trail, status: healthBadge(diagnosis) };
    if (part === "definition") opened ??= job;
    if (!job && !opened)
      return diagnosis.Health === "unknown"
        ? page(
            { title, trail },
            loadOnce("listed", () => listedJob(name)),
          )
        : page(
            heading,
            diagnosisPanel(diagnosis),
            note("idle", "This job has been garbage collected. Only its diagnosis remains."),
          );
    const actions = job && !opened && primaryAction(job, diagnosis, latest);
    return page(
      { ...heading, actions },
      tabs("Job", links, capitalize(part || "overview")),
      tabView({ ...data, opened }),
    );
  }
  return live(
    name.Namespace,
    {
      job: jobSource(name, "", "Job", null),
      latest: jobSource(name, "/deployment", "Deployment", null),
      diagnosis: {
        load: () => diagnoseJob(name),
        topics: JOB_TOPICS.map((topic) => `${topic}:${name.ID}`),
        timed: true,
      },
      ...sources,
    },
    view,
  );
}
