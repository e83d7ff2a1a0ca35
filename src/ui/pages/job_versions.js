// SPDX-License-Identifier: Apache-2.0
// Lists the versions of a job, with the changes in each.
import { diff } from "../diff.js";
import { h } from "../vendor/preact.js";
import { badge, card, muted, note, tag, timestamp } from "../widgets.js";
import { revertButton } from "./job_actions.js";

/** @param {{history: JobHistory, all: Deployment[]}} data */
export const jobVersions = ({ history: { Versions, Diffs }, all }) =>
  Versions.map((v, i) =>
    card(
      h(
        "div",
        { class: "card-title" },
        h("h2", null, `Version ${v.Version}`),
        !i && tag("current"),
        v.Stable && tag("stable"),
        v.VersionTag && tag(v.VersionTag.Name),
        all.some((d) => d.JobVersion === v.Version && d.Status === "failed") &&
          badge("deployment failed", "bad"),
        muted(timestamp(v.SubmitTime)),
        i > 0 && h("div", { class: "actions" }, revertButton(Versions[0], v.Version)),
      ),
      v.StatusDescription && note("warn", v.StatusDescription),
      Diffs?.[i] && diff(Diffs[i]),
    ),
  );
