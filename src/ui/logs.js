// SPDX-License-Identifier: Apache-2.0
// Components that show a task's last log lines or follow its log.
import { streamText, request, url } from "./api.js";
import { Component, h } from "./vendor/preact.js";
import { code, errorNote, row } from "./widgets.js";

const MAX_LENGTH = 500000; // characters

/** @typedef {{alloc: Alloc, task: string}} Props */

/** @param {Props} of @param {string} type @param {number} lines */
const logPath = ({ alloc, task }, type, lines) =>
  url`/v1/client/fs/logs/${alloc.ID}?task=${task}&type=${type}&plain=true&origin=end&offset=${lines * 200}&lines=${lines}`;

/** @param {string} text */
// eslint-disable-next-line no-control-regex
const stripAnsi = (text) => text.replace(/\x1b\[[0-9;?]*[A-Za-z]/g, "");

/** @extends {Component<Props, {text?: string}>} */
export class LastLines extends Component {
  async componentDidMount() {
    const read = ["stdout", "stderr"].map(async (type) =>
      (await request(logPath(this.props, type, 8))).text(),
    );
    const text = await Promise.all(read).then(
      (both) => both.join(""),
      (error) => `Cannot read the log: ${error.message}`,
    );
    this.setState({ text: stripAnsi(text) || "The log is empty." });
  }

  render() {
    return code(this.state.text ?? "…");
  }
}

/** @extends {Component<Props, {type?: string, text?: string, error?: unknown}>} */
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
    this.follow("stdout");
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
      row(buttons),
      code(text || `No output on ${type} yet.`),
      Boolean(error) && errorNote(error),
    );
  }
}
