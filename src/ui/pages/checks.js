// SPDX-License-Identifier: Apache-2.0
// Shows the latest results of an allocation's health checks, which only its node knows.
import { get, url } from "../api.js";
import { compareNames } from "../format.js";
import { poll } from "../loader.js";
import { table } from "../table.js";
import { badge, emptyState, mono, section, timestamp } from "../widgets.js";

/** @param {Dict<CheckResult> | undefined} results @param {Error} [error] */
function view(results, error) {
  if (error)
    return section(
      "Health checks",
      emptyState(`Check results are not available: ${error.message}`),
    );
  const rows = Object.values(results ?? {}).sort((a, b) => compareNames(a.Check, b.Check));
  return (
    rows.length > 0 &&
    section(
      "Health checks",
      table({
        label: "Health checks",
        rows,
        detail: (c) => c.Output && mono(c.Output),
        columns: {
          Check: (c) => c.Check,
          Status: (c) => [badge(c.Status), c.StatusCode ? ` HTTP ${c.StatusCode}` : ""],
          Service: (c) => c.Service,
          Time: (c) => c.Timestamp > 0 && timestamp(c.Timestamp * 1e9),
        },
      }),
    )
  );
}

/** @param {Alloc} alloc */
export const checkSection = (alloc) =>
  poll(
    "checks",
    5000,
    (signal) => get(url`/v1/client/allocation/${alloc.ID}/checks`, signal),
    view,
  );
