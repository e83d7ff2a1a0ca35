// SPDX-License-Identifier: Apache-2.0
// Maps URLs to pages. The URLs match those of Nomad's web UI.
import { parseName } from "./format.js";
import { allocation, exec } from "./pages/allocation.js";
import { newJob } from "./pages/editor.js";
import { evaluations } from "./pages/evaluations.js";
import { job } from "./pages/job.js";
import { jobs } from "./pages/jobs.js";
import { servers, service, services, volume, volumes } from "./pages/lists.js";
import { nodeList, node } from "./pages/nodes.js";
import { signIn } from "./pages/sign_in.js";
import { newVariable, variable, variables } from "./pages/variables.js";
import { link, page } from "./widgets.js";

/** @type {[RegExp, string, (...parts: string[]) => View][]} path below /ui/, menu entry, view */
const ROUTES = [
  [/^(?:jobs)?$/, "Jobs", jobs],
  [/^jobs\/run$/, "Jobs", newJob],
  [/^jobs\/([^/]+)(?:\/([^/]+))?/, "Jobs", (name, part) => job(parseName(name), part)],
  [
    /^allocations\/([^/]+)(?:\/([^/]+))??\/fs(?:\/(.*))?$/,
    "Jobs",
    (id, task, path) => allocation(id, task, "Files", path),
  ],
  [/^allocations\/([^/]+)\/([^/]+)\/logs$/, "Jobs", (id, task) => allocation(id, task, "Log")],
  [
    /^allocations\/([^/]+)\/([^/]+)\/terminal$/,
    "Jobs",
    (id, task) => allocation(id, task, "Terminal"),
  ],
  [/^allocations\/([^/]+)(?:\/([^/]+))?$/, "Jobs", (id, task) => allocation(id, task, "Overview")],
  [
    /^exec\/([^/]+)(?:\/([^/]+))?(?:\/([^/]+))?$/,
    "Jobs",
    (name, group, task) => exec(parseName(name), group, task),
  ],
  [/^(?:clients|topology)$/, "Nodes", nodeList],
  [/^clients\/([^/]+)/, "Nodes", node],
  [/^services$/, "Services", services],
  [/^services\/(.+)/, "Services", (name) => service(parseName(name))],
  [/^variables\/new$/, "Variables", newVariable],
  [
    /^variables\/var\/(.+?)(?:(?<=@[^/]+)\/edit)?$/,
    "Variables",
    (name) => variable(parseName(name)),
  ],
  [/^variables(?:\/path\/(.*))?$/, "Variables", variables],
  [/^storage\/volumes\/dynamic\/(.+)/, "Volumes", (name) => volume(parseName(name))],
  [/^(?:storage|csi)\b/, "Volumes", volumes],
  [/^evaluations$/, "Evaluations", evaluations],
  [/^servers\b/, "Servers", servers],
  [/^settings\b/, "Account", signIn],
];

/** @param {string} pathname @returns {[string, View]} */
export function route(pathname) {
  const below = pathname.replace(/^\/(ui\/?)?|\/$/g, "");
  for (const [pattern, place, view] of ROUTES) {
    const parts = pattern.exec(below)?.slice(1);
    if (parts) return [place, view(...parts.map((part) => decodeURIComponent(part ?? "")))];
  }
  return ["", page("Page not found", link("/ui/jobs", "See all jobs"))];
}
