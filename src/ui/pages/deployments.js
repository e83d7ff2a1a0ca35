// SPDX-License-Identifier: Apache-2.0
// Shows deployments, with buttons to promote, pause, resume, unblock or fail them.
import { send, url } from "../api.js";
import { entries } from "../format.js";
import { table } from "../table.js";
import { action, badge, bar, row, section } from "../widgets.js";

/** @param {Deployment} d */
export function deployment(d) {
  const groups = entries(d.TaskGroups);
  const open = !["failed", "successful", "cancelled"].includes(d.Status);
  /** @param {string} verb @param {object} [body] */
  const change = (verb, body) => () =>
    send(url`/v1/deployment/${verb}/${d.ID}?namespace=${d.Namespace}`, {
      DeploymentID: d.ID,
      ...body,
    });
  return section(
    `Deployment of version ${d.JobVersion}`,
    row(badge(d.Status, d.Status === "running" ? "busy" : undefined), d.StatusDescription),
    table({
      label: `Groups of version ${d.JobVersion}`,
      rows: groups,
      empty: "No allocations have been placed.",
      columns: {
        Group: ([name]) => name,
        Healthy: ([, g]) =>
          bar(
            { good: g.HealthyAllocs, bad: g.UnhealthyAllocs },
            g.DesiredTotal,
            `${g.HealthyAllocs}/${g.DesiredTotal}`,
          ),
        Canaries: ([, g]) => (g.DesiredCanaries && g.Promoted ? "promoted" : g.DesiredCanaries),
        Placed: ([, g]) => g.PlacedAllocs,
        Unhealthy: ([, g]) => g.UnhealthyAllocs,
      },
    }),
    open &&
      row(
        groups.some(([, g]) => g.DesiredCanaries && !g.Promoted) &&
          action("Promote canaries", change("promote", { All: true })),
        d.Status === "running" && action("Pause", change("pause", { Pause: true })),
        d.Status === "paused" && action("Resume", change("pause", { Pause: false })),
        d.Status === "blocked" && action("Unblock", change("unblock")),
        action("Fail deployment", change("fail"), {
          question: `Mark the deployment of version ${d.JobVersion} as failed?`,
        }),
      ),
  );
}

/** @param {{all: Deployment[]}} data */
export const deployments = ({ all }) =>
  all.length
    ? all.sort((a, b) => b.CreateIndex - a.CreateIndex).map(deployment)
    : "No deployments. One is created when a service job, or a system job with an update block, changes.";
