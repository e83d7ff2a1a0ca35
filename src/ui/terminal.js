// SPDX-License-Identifier: Apache-2.0
// Runs a command in a task, like `nomad alloc exec`. Only a click starts it, never a URL.
import { base64, apiUrl, session, url } from "./api.js";
import { Component, h } from "./vendor/preact.js";
import { field, form } from "./forms.js";
import { loadStylesheet } from "./loader.js";

const ROWS = 24;
const CHARACTER = 8.5; // pixels

/** @typedef {{alloc: Alloc, task: string}} ShellProps */
/** @typedef {{status?: string}} ShellState */

/** @extends {Component<ShellProps, ShellState>} */
export class Shell extends Component {
  close = () => {};

  /** @param {Record<string, string>} values */
  open = async ({ command }) => {
    const [{ Terminal }] = await Promise.all([
      import("./vendor/xterm.js"),
      loadStylesheet("vendor/xterm.css"),
    ]);
    const box = /** @type {Element} */ (this.base.querySelector(".screen"));
    const cols = Math.floor((this.base.clientWidth - 20) / CHARACTER);
    const words = JSON.stringify(command.trim().split(/\s+/));
    const path = url`/v1/client/allocation/${this.props.alloc.ID}/exec?task=${this.props.task}&command=${words}&tty=true&ws_handshake=true`;
    const screen = new Terminal({ cols, rows: ROWS, fontSize: 14, fontFamily: "monospace" });
    const socket = new WebSocket(apiUrl(path).href.replace(/^http/, "ws"));
    const decoder = new TextDecoder();
    const sendFrame = (/** @type {object} */ message) =>
      socket.readyState === WebSocket.OPEN && socket.send(JSON.stringify(message));
    const heartbeat = setInterval(() => sendFrame({}), 10000);
    let end = "";
    this.close();
    this.close = () => {
      socket.onclose = socket.onmessage = null;
      socket.close();
      clearInterval(heartbeat);
      screen.dispose();
    };
    screen.open(box);
    screen.onData((text) => sendFrame({ stdin: { data: base64(text) } }));
    socket.onopen = () => {
      sendFrame({ version: 1, auth_token: session.token });
      sendFrame({ tty_size: { width: cols, height: ROWS } });
      screen.focus();
      this.setState({
        status: 'Connected. Type "exit" to end the session and release the keyboard.',
      });
    };
    socket.onmessage = ({ data }) => {
      const { stdout, stderr, exited, result } = JSON.parse(data);
      const bytes = Uint8Array.from(atob((stdout ?? stderr)?.data ?? ""), (c) => c.charCodeAt(0));
      screen.write(decoder.decode(bytes, { stream: true }));
      if (exited) end = `exit code ${result?.exit_code ?? 0}`;
    };
    socket.onclose = ({ reason }) => {
      this.setState({ status: `The session has ended: ${end || reason || "no connection"}` });
      this.base.querySelector("button")?.focus();
    };
  };

  componentWillUnmount() {
    this.close();
  }

  render() {
    return h(
      "div",
      null,
      form(
        "Connect",
        this.open,
        field("Command", { name: "command", defaultValue: "/bin/sh", required: true }),
      ),
      h("p", { role: "status" }, this.state.status),
      h(Screen, {}),
    );
  }
}

/** The terminal draws its own elements. @extends {Component<{}, {}>} */
class Screen extends Component {
  shouldComponentUpdate() {
    return false;
  }

  render() {
    return h("div", { class: "screen" });
  }
}
