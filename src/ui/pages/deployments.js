// SPDX-License-Identifier: Apache-2.0
// Shows deployments, with buttons to pause, resume, unblock or fail them.
import { send, url } from "../api.js";
import { healthBadge, isOngoing, toneOf } from "../diagnosis.js";
import { entries } from "../format.js";
import { action } from "../forms.js";
import { table } from "../table.js";
import { h } from "../vendor/preact.js";
import { badge, bar, emptyState, muted } from "../widgets.js";

/** @param {Deployment} d */
export const isActive = (d) => !["failed", "successful", "cancelled"].includes(d.Status);

/** @param {Deployment} d @param {string} verb @param {object} [body] */
export const changeDeployment = (d, verb, body) =>
  send(url`/v1/deployment/${verb}/${d.ID}?namespace=${d.Namespace}`, {
    DeploymentID: d.ID,
    ...body,
  });

/** @param {Deployment} d */
const controls = (d) =>
  h(
    "div",
    { class: "actions" },
    d.Status === "running" && action("Pause", () => changeDeployment(d, "pause", { Pause: true })),
    d.Status === "paused" && action("Resume", () => changeDeployment(d, "pause", { Pause: false })),
    d.Status === "blocked" && action("Unblock", () => changeDeployment(d, "unblock")),
    action("Fail deployment", () => changeDeployment(d, "fail"), {
      kind: "danger",
      confirm: `The rollout of version ${d.JobVersion} will stop. With auto_revert, the job returns to its last stable version.`,
    }),
  );

/** A finished deployment says nothing about present health, so it is not green. @param {Deployment} d @param {Diagnosis} diagnosis */
export function deployment(d, diagnosis) {
  const diagnosed = isActive(d) && isOngoing(diagnosis);
  const tone = diagnosed ? toneOf(diagnosis) : "idle";
  return h(
    "section",
    { class: "card", key: d.ID },
    h(
      "div",
      { class: "card-title" },
      h("h2", null, `Deployment of version ${d.JobVersion}`),
      diagnosed ? healthBadge(diagnosis) : badge(d.Status),
      isActive(d) && controls(d),
    ),
    h("p", null, muted(diagnosed ? diagnosis.Summary : d.StatusDescription)),
    table({
      label: `Groups of version ${d.JobVersion}`,
      rows: entries(d.TaskGroups),
      empty: "No allocations have been placed.",
      columns: {
        Group: ([name]) => name,
        Progress: ([, g]) =>
          bar({ [tone]: g.HealthyAllocs }, g.DesiredTotal, `${g.HealthyAllocs}/${g.DesiredTotal}`),
        Canaries: ([, g]) => (g.DesiredCanaries && g.Promoted ? "promoted" : g.DesiredCanaries),
        Placed: ([, g]) => g.PlacedAllocs,
        Unhealthy: ([, g]) => g.UnhealthyAllocs,
      },
    }),
  );
}

/** @param {{all: Deployment[], diagnosis: Diagnosis}} data */
export const deployments = ({ all, diagnosis }) =>
  all.length
    ? all.sort((a, b) => b.CreateIndex - a.CreateIndex).map((d) => deployment(d, diagnosis))
    : emptyState(
        "No deployments. One is created when a service job, or a system job with an update block, changes.",
      );
