// SPDX-License-Identifier: Apache-2.0
// Data that follow the cluster: read once the event stream is open, and again when it has news.
import { ApiError, changes, get, pause } from "./api.js";
import { Component, h } from "./vendor/preact.js";
import { problem } from "./widgets.js";

/**
 * @template T
 * @typedef {object} Source
 * @property {string} path
 * @property {string[]} topics whose events outdate it
 * @property {T} [instead] where it is missing or forbidden; else that is an error
 * @property {(old: T, events: StreamEvent[]) => T} [merge] spares reading it again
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
export const allocsAt = (path, key) => ({
  path,
  topics: [`Allocation:${key}`],
  instead: [],
  merge: mergeAllocs,
});

/**
 * @typedef {Record<string, any>} Data
 * @typedef {{sources: Record<string, Source<any>>, namespace: string, view: (data: any) => View}} Props
 * @extends {Component<Props, {data?: Data, error?: unknown, cut?: unknown}>}
 */
class Live extends Component {
  stop = new AbortController();
  /** @type {StreamEvent[]} */
  news = [];
  outdated = true;
  reading = false;

  // A browser has six connections to an agent: tabs that nobody looks at give theirs back.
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
        for await (const events of changes(topics, this.props.namespace, signal)) {
          if (first) this.setState({ cut: null });
          this.news.push(...events);
          this.update(first);
          [first, wait] = [false, 1000];
        }
      } catch (cut) {
        if (signal.aborted) return;
        this.setState({ cut });
        this.update(true);
      }
      await pause(wait);
    }
  }

  /** @param {string} name @param {Source<unknown>} source @param {StreamEvent[] | null} news null: anything */
  async read(name, source, news) {
    const old = this.state.data?.[name];
    const own = news?.filter((e) => source.topics.some((t) => t.split(":")[0] === e.Topic));
    if (own && !own.length) return [name, old];
    if (own && source.merge) return [name, source.merge(old, own)];
    try {
      return [name, (await get(source.path)) ?? source.instead];
    } catch (error) {
      if ("instead" in source && error instanceof ApiError && error.status < 500)
        return [name, source.instead];
      throw error;
    }
  }

  /** One round at a time, and the longer it takes, the rarer. @param {boolean} all */
  async update(all) {
    this.outdated ||= all || Boolean(this.state.error);
    if (this.reading) return;
    this.reading = true;
    do {
      const began = performance.now();
      const news = this.outdated || this.state.error ? null : this.news;
      [this.outdated, this.news] = [false, []];
      try {
        const read = Object.entries(this.props.sources).map(([name, s]) =>
          this.read(name, s, news),
        );
        this.setState({ data: Object.fromEntries(await Promise.all(read)), error: null });
      } catch (error) {
        this.setState({ error });
      }
      await pause(Math.min(200 + 4 * (performance.now() - began), 5000));
    } while ((this.outdated || this.news.length) && !this.stop.signal.aborted);
    this.reading = false;
  }

  render() {
    const { data, error, cut } = this.state;
    const stale =
      cut instanceof Error &&
      !error &&
      h("p", { class: "note busy", role: "status" }, `Changes show late: ${cut.message}`);
    return h(
      "div",
      null,
      h("div", null, error ? problem(error) : stale),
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
 * @param {string} namespace of the events
 * @param {{[K in keyof NoInfer<D>]: Source<NoInfer<D>[K]>}} sources
 * @param {(data: D) => View} view
 */
export const live = (namespace, sources, view) =>
  h(Live, { namespace, sources, view, key: JSON.stringify(sources) });
