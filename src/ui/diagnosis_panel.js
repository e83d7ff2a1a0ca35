// SPDX-License-Identifier: Apache-2.0
// Shows a diagnosis: each cause with its evidence, the next command and the task's last output.
import { isOngoing, toneOf } from "./diagnosis.js";
import { allocPage, nodePage, shortId } from "./format.js";
import { copyable } from "./forms.js";
import { lastLines } from "./logs.js";
import { h } from "./vendor/preact.js";
import { link, mono, timestamp } from "./widgets.js";

const MAX_LOGS = 3;

/** A sentence quotes a command in backticks. @param {string} text */
const withCommands = (text) =>
  text.split(/`([^`]+)`/).map((part, i) => (i % 2 ? mono(part) : part));

/** @param {Cause} cause */
function references({ Time, Past, AllocID, NodeID, NodeName }) {
  /** @param {string} href @param {string} text */
  const linkElsewhere = (href, text) => href !== location.pathname && link(href, text);
  const items = [
    Time && !Past && timestamp(Time),
    AllocID && linkElsewhere(allocPage(AllocID), `Allocation ${shortId(AllocID)}`),
    NodeID && linkElsewhere(nodePage(NodeID), `Node ${NodeName || shortId(NodeID)}`),
  ];
  return items.some(Boolean) && h("p", { class: "references" }, items);
}

/** @param {Cause} cause @param {number} index */
function causeBody(cause, index) {
  const { Evidence, Advice, Command, HasLogs, AllocID, Task } = cause;
  const facts = [
    Boolean(Evidence?.length) &&
      h(
        "ul",
        null,
        Evidence?.map((line) => h("li", null, withCommands(line))),
      ),
    Advice && h("p", { class: "advice" }, withCommands(Advice)),
    Command && copyable(Command),
  ];
  const parts = [
    facts.some(Boolean) && h("div", { key: "facts" }, facts),
    HasLogs && AllocID && Task && index < MAX_LOGS && lastLines(AllocID, Task),
    references(cause),
  ];
  return parts.some(Boolean) && h("div", { class: "cause" }, parts);
}

/** Causes that are only history start collapsed. @param {Cause} cause @param {number} index */
const furtherCause = (cause, index) =>
  h(
    "details",
    {
      class: isOngoing(cause) ? toneOf(cause) : "idle",
      open: isOngoing(cause),
      key: `${index} ${cause.Kind}`,
    },
    h("summary", null, cause.Summary, cause.Past && cause.Time && [" ", timestamp(cause.Time)]),
    causeBody(cause, index),
  );

/** @param {Pick<Diagnosis, "Health" | "Summary" | "Causes">} d */
export const diagnosisPanel = (d) =>
  h(
    "section",
    {
      id: "diagnosis",
      key: "diagnosis",
      class: toneOf(d),
      "data-health": d.Health,
      "aria-label": "Diagnosis",
    },
    h("h2", null, d.Summary),
    d.Causes?.map((cause, i) =>
      !i && d.Summary.includes(cause.Summary) ? causeBody(cause, i) : furtherCause(cause, i),
    ),
  );
