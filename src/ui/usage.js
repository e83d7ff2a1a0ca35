// SPDX-License-Identifier: Apache-2.0
// Charts two minutes of CPU and memory usage. Usage produces no events, so the node is polled.
import { get, sleep, url } from "./api.js";
import { entries, megabytes, megahertz } from "./format.js";
import { line } from "./vendor/d3.js";
import { Component, h } from "./vendor/preact.js";
import { errorNote } from "./widgets.js";

const SAMPLES = 60;

/** @param {Alloc[]} allocs @param {string} [task] counts only this task @returns {number[]} MHz and MB */
export function reserved(allocs, task) {
  const tasks = allocs
    .flatMap((a) => entries(a.AllocatedResources?.Tasks))
    .filter(([name]) => !task || name === task);
  return tasks.reduce(
    ([mhz, mb], [, t]) => [mhz + t.Cpu.CpuShares, mb + t.Memory.MemoryMB],
    [0, 0],
  );
}

/** @param {string} name @param {number[]} values @param {number} limit @param {(n: number) => string} text */
function chart(name, values, limit, text) {
  const top = Math.max(limit, ...values, 1);
  const points = values.map((v, i) => [SAMPLES - values.length + i + 1, 19 - (18 * v) / top]);
  return h(
    "figure",
    { class: "card" },
    h("figcaption", null, `${name}: ${text(values.at(-1) ?? 0)} of ${text(limit)}`),
    h(
      "svg",
      { viewBox: `0 0 ${SAMPLES} 20`, preserveAspectRatio: "none", "aria-hidden": "true" },
      h("path", { d: line()(points) }),
    ),
  );
}

/** @extends {Component<{alloc: Alloc, task?: string}, {samples?: Usage["ResourceUsage"][], error?: unknown}>} */
export class Charts extends Component {
  stop = new AbortController();

  async componentDidMount() {
    const { alloc, task = "" } = this.props;
    for (const { signal } = this.stop; !signal.aborted; await sleep(2000)) {
      if (document.hidden) continue;
      try {
        /** @type {Usage} */
        const now = await get(url`/v1/client/allocation/${alloc.ID}/stats?task=${task}`, signal);
        this.setState({
          samples: [...(this.state.samples ?? []), now.ResourceUsage].slice(-SAMPLES),
          error: null,
        });
      } catch (error) {
        this.setState({ error });
      }
    }
  }

  componentWillUnmount() {
    this.stop.abort();
  }

  render() {
    const { samples = [], error } = this.state;
    const [mhz, mb] = reserved([this.props.alloc], this.props.task);
    return h(
      "div",
      { class: "cards" },
      chart(
        "CPU",
        samples.map((s) => s.CpuStats.TotalTicks),
        mhz,
        megahertz,
      ),
      chart(
        "Memory",
        samples.map((s) => (s.MemoryStats.Usage || s.MemoryStats.RSS) / 2 ** 20),
        mb,
        megabytes,
      ),
      Boolean(error) && errorNote(error),
    );
  }
}
