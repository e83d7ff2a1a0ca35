// SPDX-License-Identifier: Apache-2.0
// File browser for an allocation directory.
import { get, getText, url } from "../api.js";
import { bytes, escapePath } from "../format.js";
import { loadOnce } from "../loader.js";
import { table } from "../table.js";
import { h } from "../vendor/preact.js";
import { code, link, row, timestamp } from "../widgets.js";

const MAX_BYTES = 256 * 1024;

/** @param {string} id @param {string} path @param {string} here this page @returns {Promise<View>} */
async function loadPath(id, path, here) {
  /** @param {string} verb */
  const api = (verb) => url`/v1/client/fs/${verb}/${id}?path=${path}`;
  /** @type {FileInfo} */
  const { IsDir, Size } = await get(api("stat"));
  if (IsDir)
    return table({
      label: "Files",
      rows: /** @type {FileInfo[]} */ (await get(api("ls"))),
      empty: "The directory is empty.",
      words: (f) => f.Name,
      columns: {
        Name: (f) => link(here + url`/${f.Name}`, f.Name + (f.IsDir ? "/" : "")),
        Size: (f) => !f.IsDir && bytes(f.Size),
        Modified: (f) => timestamp(f.ModTime),
      },
    });
  const text = await getText(api("readat") + url`&offset=0&limit=${MAX_BYTES}`);
  const whole = `"nomad alloc fs" prints all ${bytes(Size)}.`;
  if (text.includes("\0")) return `This is a binary file. ${whole}`;
  return [
    Size > MAX_BYTES && h("p", null, `Only the beginning is shown. ${whole}`),
    code(text || "The file is empty."),
  ];
}

/** @param {string} id @param {string} task or "" @param {string} path relative to the root @param {string} home the root's URL */
export function files(id, task, path, home) {
  const steps = path.split("/").filter(Boolean);
  /** @param {number} n */
  const pageOf = (n) => (n ? `${home}/${escapePath(steps.slice(0, n).join("/"))}` : home);
  return [
    row(
      link(home, task || "root"),
      steps.map((step, i) => ["/", link(pageOf(i + 1), step)]),
    ),
    loadOnce("files", () =>
      loadPath(id, `/${[task, ...steps].filter(Boolean).join("/")}`, pageOf(steps.length)),
    ),
  ];
}
