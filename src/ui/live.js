// SPDX-License-Identifier: Apache-2.0
// Keeps a view up to date. Data is fetched once the event stream opens, and again after events.
import { ApiError, streamEvents, get, isForbidden, sleep } from "./api.js";
import { Component, h } from "./vendor/preact.js";
import { errorNote, loading } from "./widgets.js";

const REFRESH_MS = 10000;

/**
 * @template T
 * @typedef {object} Source
 * @property {string} [path] the API path to fetch
 * @property {(data: any) => Promise<T>} [load] replaces `path`, and receives the data of the
 *   sources that have a path
 * @property {boolean} [timed] the data also changes without events, and is refetched on a timer
 * @property {string[]} topics the event topics that invalidate the data
 * @property {T} [fallback] the value to use if the data is missing or forbidden
 * @property {(old: T, events: StreamEvent[]) => T} [merge] applies events without refetching
 */

/** @param {List<Alloc>} old @param {StreamEvent[]} events */
function mergeAllocs(old, events) {
  const all = new Map(old?.map((a) => [a.ID, a]));
  for (const {
    Payload: { Allocation: a, JobVersion = 0 },
  } of events)
    if (a && a.ModifyIndex > (all.get(a.ID)?.ModifyIndex ?? 0)) all.set(a.ID, { ...a, JobVersion });
  return [...all.values()];
}

/** @param {string} path @param {string} key a job, a node or "*" */
export const allocSource = (path, key) => ({
  path,
  topics: [`Allocation:${key}`],
  fallback: [],
  merge: mergeAllocs,
});

/** @typedef {{data?: Data, error?: unknown, streamError?: unknown, missedEvents?: boolean}} LiveState */

/**
 * @typedef {Record<string, any>} Data
 * @typedef {{sources: Record<string, Source<any>>, namespace: string, view: (data: any) => View}} Props
 * @extends {Component<Props, LiveState>}
 */
class Live extends Component {
  stop = new AbortController();
  /** @type {StreamEvent[]} */
  pending = [];
  outdated = true;
  reading = false;
  timerDue = false;
  timer = 0;

  tick = () => {
    this.timerDue = true;
    if (!document.hidden && (this.state.data || this.state.error)) this.update(false);
  };

  // Without an event stream, nothing else would show the result of the user's action.
  actionDone = () => this.state.streamError && this.update(true);

  // Browsers allow six connections per host, so hidden tabs close their event streams.
  restart = () => {
    this.stop.abort();
    this.stop = new AbortController();
    this.setState({ missedEvents: true });
    if (!document.hidden) this.listen(this.stop.signal);
  };

  componentDidMount() {
    document.addEventListener("visibilitychange", this.restart);
    addEventListener("actiondone", this.actionDone);
    this.timer = setInterval(this.tick, REFRESH_MS);
    this.restart();
  }

  componentWillUnmount() {
    clearInterval(this.timer);
    removeEventListener("actiondone", this.actionDone);
    document.removeEventListener("visibilitychange", this.restart);
    this.stop.abort();
  }

  /** @param {AbortSignal} signal */
  async listen(signal) {
    const topics = [...new Set(Object.values(this.props.sources).flatMap((s) => s.topics))];
    if (!topics.length) return this.update(true);
    for (let wait = 1000; !signal.aborted; wait = Math.min(2 * wait, 15000)) {
      let first = true;
      try {
        for await (const events of streamEvents(topics, this.props.namespace, signal)) {
          if (first) this.setState({ streamError: null });
          this.pending.push(...events);
          this.update(first);
          [first, wait] = [false, 1000];
        }
      } catch (streamError) {
        if (signal.aborted) return;
        this.setState({ streamError });
        if (!isForbidden(streamError)) this.setState({ missedEvents: true });
        this.update(true);
        // A token that may not subscribe to every topic gets its updates by polling.
        if (isForbidden(streamError)) wait = REFRESH_MS;
      }
      await sleep(wait);
    }
  }

  /**
   * @param {string} name @param {Data} others the data that has been read so far
   * @param {StreamEvent[] | null} pending null forces a fetch
   */
  async read(name, others, pending) {
    const source = this.props.sources[name];
    const old = this.state.data?.[name];
    const own = pending?.filter((e) => source.topics.some((t) => t.split(":")[0] === e.Topic));
    if (own && !own.length) return old;
    if (own && source.merge) return source.merge(old, own);
    try {
      return (await (source.path ? get(source.path) : source.load?.(others))) ?? source.fallback;
    } catch (error) {
      if ("fallback" in source && error instanceof ApiError && error.status < 500)
        return source.fallback;
      throw error;
    }
  }

  /** @param {StreamEvent[] | null} pending @param {boolean} timerDue */
  async readAll(pending, timerDue) {
    const sources = Object.entries(this.props.sources);
    /** @type {Data} */
    const data = {};
    for (const stage of [sources.filter(([, s]) => s.path), sources.filter(([, s]) => !s.path)])
      await Promise.all(
        stage.map(async ([name, { timed }]) => {
          data[name] = await this.read(name, data, timed && timerDue ? null : pending);
        }),
      );
    return data;
  }

  /** Runs one refresh at a time, and backs off when refreshes are slow. @param {boolean} all */
  async update(all) {
    this.outdated ||= all || Boolean(this.state.error);
    if (this.reading) return;
    this.reading = true;
    do {
      const began = performance.now();
      const pending = this.outdated || this.state.error ? null : this.pending;
      const { timerDue } = this;
      [this.outdated, this.timerDue, this.pending] = [false, false, []];
      try {
        this.setState({ data: await this.readAll(pending, timerDue), error: null });
        if (!pending) this.setState({ missedEvents: false });
      } catch (error) {
        this.setState({ error });
      }
      await sleep(Math.min(200 + 4 * (performance.now() - began), 5000));
    } while ((this.outdated || this.timerDue || this.pending.length) && !this.stop.signal.aborted);
    this.reading = false;
  }

  render() {
    const { data, error, streamError, missedEvents } = this.state;
    const stale =
      streamError instanceof Error &&
      !isForbidden(streamError) &&
      !error &&
      h(
        "p",
        { class: "note warn", role: "status" },
        `Live updates are delayed: ${streamError.message}`,
      );
    return h(
      "div",
      null,
      h("div", null, error ? errorNote(error) : stale),
      h(
        "div",
        { class: error || missedEvents ? "stale" : "" },
        data ? this.props.view(data) : !error && loading(),
      ),
    );
  }
}

/**
 * @template D
 * @param {string} namespace the namespace whose events are watched
 * @param {{[K in keyof NoInfer<D>]: Source<NoInfer<D>[K]>}} sources
 * @param {(data: D) => View} view
 */
export const live = (namespace, sources, view) =>
  h(Live, { namespace, sources, view, key: JSON.stringify(sources) });
