// SPDX-License-Identifier: Apache-2.0
// The buttons that change a job, and the choice of the primary one.
import { ApiError, base64, get, jobApi, send } from "../api.js";
import { needsAttention } from "../diagnosis.js";
import { jobPage, qualifiedName } from "../format.js";
import { action, dangerZone, field } from "../forms.js";
import { deferredNavigation, primaryLink } from "../widgets.js";
import { changeDeployment } from "./deployments.js";

/** @param {Job} job */
export const awaitsDispatch = (job) => Boolean(job.ParameterizedJob) && !job.Dispatched;

/** @param {Diff} d */
const changesOnlyStop = (d) =>
  [
    ...(d.Fields ?? []).filter((f) => f.Name !== "Stop"),
    ...(d.Objects ?? []),
    ...(d.TaskGroups ?? []),
  ].every((part) => part.Type === "None");

/**
 * Returns the job's file. Stopping creates a version without one, to which the previous file applies.
 * @param {Job} job @returns {Promise<Submission | null>}
 */
export async function findSubmission(job) {
  /** @type {JobHistory | undefined} */
  let known;
  for (let version = job.Version; ;) {
    try {
      return await get(`${jobApi(job, "/submission")}&version=${version}`);
    } catch (error) {
      if (!(error instanceof ApiError && error.status < 500)) throw error;
    }
    known ??= /** @type {JobHistory} */ (await get(`${jobApi(job, "/versions")}&diffs=true`));
    const i = known.Versions.findIndex((v) => v.Version === version);
    if (!known.Diffs?.[i] || !changesOnlyStop(known.Diffs[i])) return null;
    version = known.Versions[i + 1].Version;
  }
}

/** @param {Job} job @param {number} version @param {"primary"} [kind] */
export const revertButton = (job, version, kind) =>
  action(
    `Revert to version ${version}`,
    () => send(jobApi(job, "/revert"), { JobVersion: version, EnforcePriorVersion: job.Version }),
    {
      kind,
      confirm: `Version ${version} of ${qualifiedName(job)} will replace version ${job.Version}.`,
    },
  );

/** @param {Job} job @param {string} Group @param {number} count */
export const scaleButton = (job, Group, count) =>
  action(
    "Scale",
    (values) => send(jobApi(job, "/scale"), { Target: { Group }, Count: Number(values.count) }),
    {
      confirm: `Allocations of ${qualifiedName(job)} will be started or stopped to match the new count.`,
      fields: field(`Count of ${Group}`, {
        name: "count",
        type: "number",
        min: 0,
        required: true,
        defaultValue: count,
      }),
    },
  );

/** @param {Job} job */
export const stopZone = (job) =>
  dangerZone(
    "Stop job",
    `Stopping ${qualifiedName(job)} shuts down all its tasks. You can start it again later.`,
    () => send(jobApi(job), {}, "DELETE"),
  );

/** @param {Job} job */
function dispatchButton(job) {
  const { MetaRequired, MetaOptional, Payload } = job.ParameterizedJob ?? {};
  const keys = [...(MetaRequired ?? []), ...(MetaOptional ?? [])];
  const fields = [
    keys.map((key, i) => field(key, { name: `meta${i}`, required: MetaRequired?.includes(key) })),
    Payload !== "forbidden" &&
      field("Payload", { name: "payload", required: Payload === "required" }, "textarea"),
  ];
  /** @param {Record<string, string>} values */
  async function dispatch(values) {
    const navigate = deferredNavigation();
    const Meta = Object.fromEntries(
      keys.map((key, i) => [key, values[`meta${i}`]]).filter(([, value]) => value),
    );
    const response = await send(jobApi(job, "/dispatch"), {
      Meta,
      Payload: base64(values.payload ?? ""),
    });
    navigate(jobPage(response.DispatchedJobID, job.Namespace));
  }
  return action("Dispatch", dispatch, {
    kind: "primary",
    confirm: `This starts a run of ${qualifiedName(job)}.`,
    fields,
  });
}

/** @param {Job} job @param {Diagnosis} diagnosis @param {Deployment | null} latest */
export function primaryAction(job, diagnosis, latest) {
  const kind = "primary";
  const start = async () =>
    send(jobApi(job), {
      Job: { ...job, Stop: false },
      Submission: await findSubmission(job),
      EnforceIndex: true,
      JobModifyIndex: job.JobModifyIndex,
    });
  if (job.Stop) return action("Start job", start, { kind });
  if (diagnosis.CanPromote && latest)
    return action("Promote canaries", () => changeDeployment(latest, "promote", { All: true }), {
      kind,
    });
  if (awaitsDispatch(job)) return dispatchButton(job);
  if (job.Periodic)
    return action("Launch now", () => send(jobApi(job, "/periodic/force")), { kind });
  if (needsAttention(diagnosis) && typeof diagnosis.RevertVersion === "number")
    return revertButton(job, diagnosis.RevertVersion, kind);
  return primaryLink(`${jobPage(job.ParentID || job.ID, job.Namespace)}/definition`, "Edit job");
}
