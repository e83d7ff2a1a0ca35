// SPDX-License-Identifier: Apache-2.0
// Keeps a view up to date. Data is fetched once the event stream opens, and again after events.
import { ApiError, streamEvents, get, sleep } from "./api.js";
import { Component, h } from "./vendor/preact.js";
import { errorNote } from "./widgets.js";

/**
 * @template T
 * @typedef {object} Source
 * @property {string} path
 * @property {string[]} topics the event topics that invalidate the data
 * @property {T} [fallback] the value to use if the data is missing or forbidden
 * @property {(old: T, events: StreamEvent[]) => T} [merge] applies events without refetching
 */

/** @param {Alloc[]} old @param {StreamEvent[]} events */
function mergeAllocs(old, events) {
  const all = new Map(old.map((a) => [a.ID, a]));
  for (const {
    Payload: { Allocation: a, JobVersion = 0 },
  } of events)
    if (a && a.ModifyIndex > (all.get(a.ID)?.ModifyIndex ?? 0)) all.set(a.ID, { ...a, JobVersion });
  return [...all.values()];
}

/** @param {string} path @param {string} key a job, a node or "*" @returns {Source<Alloc[]>} */
export const allocSource = (path, key) => ({
  path,
  topics: [`Allocation:${key}`],
  fallback: [],
  merge: mergeAllocs,
});

/**
 * @typedef {Record<string, any>} Data
 * @typedef {{sources: Record<string, Source<any>>, namespace: string, view: (data: any) => View}} Props
 * @extends {Component<Props, {data?: Data, error?: unknown, streamError?: unknown}>}
 */
class Live extends Component {
  stop = new AbortController();
  /** @type {StreamEvent[]} */
  pending = [];
  outdated = true;
  reading = false;

  // Browsers allow six connections per host, so hidden tabs close their event streams.
  restart = () => {
    this.stop.abort();
    this.stop = new AbortController();
    if (!document.hidden) this.listen(this.stop.signal);
  };

  componentDidMount() {
    document.addEventListener("visibilitychange", this.restart);
    this.restart();
  }

  componentWillUnmount() {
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
        this.update(true);
      }
      await sleep(wait);
    }
  }

  /** @param {string} name @param {Source<unknown>} source @param {StreamEvent[] | null} pending null forces a fetch */
  async read(name, source, pending) {
    const old = this.state.data?.[name];
    const own = pending?.filter((e) => source.topics.some((t) => t.split(":")[0] === e.Topic));
    if (own && !own.length) return [name, old];
    if (own && source.merge) return [name, source.merge(old, own)];
    try {
      return [name, (await get(source.path)) ?? source.fallback];
    } catch (error) {
      if ("fallback" in source && error instanceof ApiError && error.status < 500)
        return [name, source.fallback];
      throw error;
    }
  }

  /** Runs one refresh at a time, and backs off when refreshes are slow. @param {boolean} all */
  async update(all) {
    this.outdated ||= all || Boolean(this.state.error);
    if (this.reading) return;
    this.reading = true;
    do {
      const began = performance.now();
      const pending = this.outdated || this.state.error ? null : this.pending;
      [this.outdated, this.pending] = [false, []];
      try {
        const read = Object.entries(this.props.sources).map(([name, s]) =>
          this.read(name, s, pending),
        );
        this.setState({ data: Object.fromEntries(await Promise.all(read)), error: null });
      } catch (error) {
        this.setState({ error });
      }
      await sleep(Math.min(200 + 4 * (performance.now() - began), 5000));
    } while ((this.outdated || this.pending.length) && !this.stop.signal.aborted);
    this.reading = false;
  }

  render() {
    const { data, error, streamError } = this.state;
    const stale =
      streamError instanceof Error &&
      !error &&
      h(
        "p",
        { class: "note busy", role: "status" },
        `Live updates are delayed: ${streamError.message}`,
      );
    return h(
      "div",
      null,
      h("div", null, error ? errorNote(error) : stale),
      h(
        "div",
        null,
        data ? this.props.view(data) : !error && h("p", { class: "loading" }, "Loading…"),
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
