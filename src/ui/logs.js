// SPDX-License-Identifier: Apache-2.0
// What a task writes.
import { pieces, request, url } from "./api.js";
import { Component, h } from "./vendor/preact.js";
import { code, problem, row } from "./widgets.js";

const KEPT = 500000; // characters

/** @typedef {{alloc: Alloc, task: string}} Props */

/** @param {Props} of @param {string} type @param {number} lines */
const pathOf = ({ alloc, task }, type, lines) =>
  url`/v1/client/fs/logs/${alloc.ID}?task=${task}&type=${type}&plain=true&origin=end&offset=${lines * 200}&lines=${lines}`;

/** @param {string} text */
// eslint-disable-next-line no-control-regex
const plain = (text) => text.replace(/\x1b\[[0-9;?]*[A-Za-z]/g, "");

/** @extends {Component<Props, {text?: string}>} */
export class LastLines extends Component {
  async componentDidMount() {
    const read = ["stdout", "stderr"].map(async (type) =>
      (await request(pathOf(this.props, type, 8))).text(),
    );
    const text = await Promise.all(read).then(
      (both) => both.join(""),
      (error) => `Its log cannot be read: ${error.message}`,
    );
    this.setState({ text: plain(text) || "It wrote nothing." });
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
      for await (const piece of pieces(`${pathOf(this.props, type, 500)}&follow=true`, signal)) {
        text = (text + plain(piece)).slice(-KEPT);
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

  // It follows the end unless the reader has scrolled away from it.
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
      code(text || `Nothing on ${type} so far.`),
      Boolean(error) && problem(error),
    );
  }
}
