// SPDX-License-Identifier: Apache-2.0
// Components that show a task's last log lines or follow its log.
import { getText, isForbidden, streamText, url } from "./api.js";
import { queryParam, taskPage } from "./format.js";
import { poll } from "./loader.js";
import { Component, h } from "./vendor/preact.js";
import { errorNote, link, loading, muted, row } from "./widgets.js";

const MAX_LENGTH = 500000; // characters

/** @typedef {{allocId: string, task: string}} Props */

/** @param {Props} of @param {string} type @param {number} lines */
const logPath = ({ allocId, task }, type, lines) =>
  url`/v1/client/fs/logs/${allocId}?task=${task}&type=${type}&plain=true&origin=end&offset=${lines * 200}&lines=${lines}`;

/** @param {string} text */
// eslint-disable-next-line no-control-regex
const stripAnsi = (text) => text.replace(/\x1b\[[0-9;?]*[A-Za-z]/g, "");

/** Reads the end of stderr, or of stdout if stderr is empty. @param {Props} of @param {AbortSignal} signal */
async function readLastLines(of, signal) {
  for (const type of ["stderr", "stdout"]) {
    const text = stripAnsi(await getText(logPath(of, type, 8), signal)).trimEnd();
    if (text) return { type, text };
  }
  return null;
}

/** @param {string} allocId @param {string} task */
export const lastLines = (allocId, task) =>
  poll(
    `log ${allocId} ${task}`,
    10000,
    (signal) => readLastLines({ allocId, task }, signal),
    (log, error) => {
      if (isForbidden(error))
        return muted("Your token needs the read-logs capability to show the task's output.");
      if (error) return muted(`Cannot read the log: ${error.message}`);
      if (!log) return log === null ? muted("The task has written no output.") : loading();
      const whole = link(`${taskPage(allocId, task)}/logs?type=${log.type}`, "View log");
      return [
        h("div", { class: "caption" }, `Last lines of ${log.type}`, whole),
        h("pre", { class: "log tail", tabindex: 0 }, log.text),
      ];
    },
  );

/** @typedef {{type?: string, text?: string, error?: unknown}} LogState */

/** @extends {Component<Props, LogState>} */
export class Log extends Component {
  stop = new AbortController();
  atEnd = true;

  /** @param {string} type */
  async follow(type) {
    this.stop.abort();
    const { signal } = (this.stop = new AbortController());
    let text = "";
    this.setState({ type, text, error: null });
    try {
      for await (const piece of streamText(
        `${logPath(this.props, type, 500)}&follow=true`,
        signal,
      )) {
        text = (text + stripAnsi(piece)).slice(-MAX_LENGTH);
        this.setState({ text });
      }
    } catch (error) {
      if (!signal.aborted) this.setState({ error });
    }
  }

  componentDidMount() {
    this.follow(queryParam("type") === "stderr" ? "stderr" : "stdout");
  }

  componentWillUnmount() {
    this.stop.abort();
  }

  // The view scrolls to new output unless the user has scrolled up.
  componentWillUpdate() {
    const box = this.base.querySelector("pre");
    this.atEnd = !box || box.scrollHeight - box.scrollTop - box.clientHeight < 20;
  }

  componentDidUpdate() {
    const box = this.base.querySelector("pre");
    if (box && this.atEnd) box.scrollTop = box.scrollHeight;
  }

  render() {
    const { type, text, error } = this.state;
    const buttons = ["stdout", "stderr"].map((t) =>
      h("button", { "aria-pressed": String(t === type), onClick: () => this.follow(t) }, t),
    );
    return h(
      "div",
      null,
      row(h("div", { class: "segments" }, buttons)),
      Boolean(error) && errorNote(error),
      (text || !error) &&
        h("pre", { class: "log", tabindex: 0 }, text || `No output on ${type} yet.`),
    );
  }
}
