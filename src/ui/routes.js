// SPDX-License-Identifier: Apache-2.0
// Maps URLs to pages, whose modules are loaded on demand. The URLs match those of Nomad's web UI.
import { parseName } from "./format.js";
import { loadOnce } from "./loader.js";
import { emptyState, link, page } from "./widgets.js";

/** @returns {never} */
function reportLoadFailure() {
  throw new Error(
    "Cannot load this page. The agent is unreachable or was upgraded. Reload the page.",
  );
}

/**
 * @template M
 * @param {string} menu the menu entry of the module's pages
 * @param {() => Promise<M>} load
 * @param {[RegExp, (module: M, ...parts: string[]) => View | Promise<View>][]} views by the path below /ui/
 */
const pages = (menu, load, views) =>
  views.map(([pattern, view]) => ({
    menu,
    pattern,
    open: async (/** @type {string[]} */ parts) =>
      view(
        await load().catch(reportLoadFailure),
        ...parts.map((part) => decodeURIComponent(part ?? "")),
      ),
  }));

const ROUTES = [
  pages("Overview", () => import("./pages/overview.js"), [[/^$/, (m) => m.overview()]]),
  pages("Jobs", () => import("./pages/jobs.js"), [[/^jobs$/, (m) => m.jobs()]]),
  pages("Jobs", () => import("./pages/editor.js"), [[/^jobs\/run$/, (m) => m.newJob()]]),
  pages("Jobs", () => import("./pages/job.js"), [
    [/^jobs\/([^/]+)(?:\/([^/]+))?/, (m, name, part) => m.job(parseName(name), part)],
  ]),
  pages("Jobs", () => import("./pages/allocation.js"), [
    [
      /^allocations\/([^/]+)(?:\/([^/]+))??\/fs(?:\/(.*))?$/,
      (m, id, task, path) => m.allocation(id, task, "Files", path),
    ],
    [/^allocations\/([^/]+)\/([^/]+)\/logs$/, (m, id, task) => m.allocation(id, task, "Log")],
    [
      /^allocations\/([^/]+)\/([^/]+)\/terminal$/,
      (m, id, task) => m.allocation(id, task, "Terminal"),
    ],
    [/^allocations\/([^/]+)(?:\/([^/]+))?$/, (m, id, task) => m.allocation(id, task, "Overview")],
    [
      /^exec\/([^/]+)(?:\/([^/]+))?(?:\/([^/]+))?$/,
      (m, name, group, task) => m.exec(parseName(name), group, task),
    ],
  ]),
  pages("Nodes", () => import("./pages/nodes.js"), [
    [/^(?:clients|topology)$/, (m) => m.nodeList()],
  ]),
  pages("Nodes", () => import("./pages/node.js"), [[/^clients\/([^/]+)/, (m, id) => m.node(id)]]),
  pages("Services", () => import("./pages/services.js"), [
    [/^services$/, (m) => m.services()],
    [/^services\/(.+)/, (m, name) => m.service(parseName(name))],
  ]),
  pages("Variables", () => import("./pages/variables.js"), [
    [/^variables\/new$/, (m) => m.newVariable()],
    [/^variables\/var\/(.+?)(?:(?<=@[^/]+)\/edit)?$/, (m, name) => m.variable(parseName(name))],
    [/^variables(?:\/path\/(.*))?$/, (m, prefix) => m.variables(prefix)],
  ]),
  pages("Volumes", () => import("./pages/csi_details.js"), [
    [/^(?:storage\/volumes\/csi|csi\/volumes)\/(.+)/, (m, name) => m.volume(parseName(name))],
    [/^(?:storage|csi)\/plugins\/([^/]+)/, (m, id) => m.plugin(id)],
  ]),
  pages("Volumes", () => import("./pages/volumes.js"), [
    [/^storage\/volumes\/dynamic\/(.+)/, (m, name) => m.volume(parseName(name))],
    [/^(?:storage|csi)\b/, (m) => m.volumes()],
  ]),
  pages("Evaluations", () => import("./pages/evaluations.js"), [
    [/^evaluations$/, (m) => m.evaluations()],
  ]),
  pages("Servers", () => import("./pages/servers.js"), [[/^servers\b/, (m) => m.servers()]]),
  pages("Access control", () => import("./pages/acl_tokens.js"), [
    [/^administration(?:\/tokens)?$/, (m) => m.tokens()],
    [/^administration\/tokens\/(.+)/, (m, id) => m.token(id)],
  ]),
  pages("Access control", () => import("./pages/acl_policies.js"), [
    [/^administration\/policies$/, (m) => m.policies()],
    [/^administration\/policies\/new$/, (m) => m.policy("")],
    [/^administration\/policies\/([^/]+)/, (m, name) => m.policy(name)],
  ]),
  pages("Access control", () => import("./pages/acl_roles.js"), [
    [/^administration\/roles$/, (m) => m.roles()],
    [/^administration\/roles\/(.+)/, (m, id) => m.role(id)],
  ]),
  pages("Account", () => import("./pages/sign_in.js"), [[/^settings\b/, (m) => m.signIn()]]),
].flat();

/** @param {string} pathname @returns {[string, View]} the menu entry and the page */
export function route(pathname) {
  const below = pathname.replace(/^\/(ui\/?)?|\/$/g, "");
  for (const { pattern, menu, open } of ROUTES) {
    const parts = pattern.exec(below)?.slice(1);
    if (parts) return [menu, loadOnce(pathname, () => open(parts))];
  }
  return ["", page({ title: "Page not found" }, emptyState(link("/ui", "Go to the overview")))];
}
