// SPDX-License-Identifier: Apache-2.0
// Loads data that produces no events, either once or repeatedly, and stylesheets on demand.
import { isForbidden, sleep } from "./api.js";
import { Component, h } from "./vendor/preact.js";
import { errorNote, loading } from "./widgets.js";

/**
 * @typedef {object} Props
 * @property {number} interval
 * @property {(signal: AbortSignal, previous: any) => Promise<unknown>} load
 * @property {(data: any, error?: Error) => View} view
 */

/** @typedef {{data?: unknown, error?: Error}} PollState */

/** @extends {Component<Props, PollState>} */
class Poll extends Component {
  stop = new AbortController();

  async componentDidMount() {
    const { interval } = this.props;
    for (const { signal } = this.stop; !signal.aborted; await sleep(interval)) {
      if (document.hidden && interval) continue;
      try {
        this.setState({ data: await this.props.load(signal, this.state.data), error: undefined });
      } catch (error) {
        this.setState({ error: /** @type {Error} */ (error) });
        if (isForbidden(error)) return;
      }
      if (!interval) return;
    }
  }

  componentWillUnmount() {
    this.stop.abort();
  }

  render() {
    return h("div", null, this.props.view(this.state.data, this.state.error));
  }
}

/**
 * @template T
 * @param {string} key another key discards the data and starts again
 * @param {number} interval milliseconds between requests, or 0 for a single request
 * @param {(signal: AbortSignal, previous?: T) => Promise<T>} load
 * @param {(data: T | undefined, error?: Error) => View} view is also called before data arrives
 */
export const poll = (key, interval, load, view) => h(Poll, { key, interval, load, view });

/** @param {string} key @param {() => Promise<View>} load */
export const loadOnce = (key, load) =>
  poll(key, 0, load, (view, error) => (error ? errorNote(error) : (view ?? loading())));

/** @param {string} path relative to this module */
export async function loadStylesheet(path) {
  const { href } = new URL(path, import.meta.url);
  if ([...document.styleSheets].some((sheet) => sheet.href === href)) return;
  await new Promise((onload, reject) => {
    const onerror = () => reject(new Error(`Cannot load ${path}. Reload the page.`));
    document.head.append(
      Object.assign(document.createElement("link"), { rel: "stylesheet", href, onload, onerror }),
    );
  });
}
