// SPDX-License-Identifier: Apache-2.0
// Lists the moves of a node or a job. They produce no events, so they are polled.
import { ApiError, get, jobApi, url } from "./api.js";
import { allocPage, bytes, dateOf, groupBy, nodePage, shortId, sum } from "./format.js";
import { poll } from "./loader.js";
import { table } from "./table.js";
import { badge, bar, link, muted, section } from "./widgets.js";

const BUSY_MS = 1000;
const IDLE_MS = 10000;
/** A planned move with one of these waits needs an operator. */
const BLOCKING_WAITS = ["room", "max-parallel", "system-job", "transfer"];
/** @type {Record<string, Tone>} */
const STEP_TONES = { planned: "idle", returning: "warn", done: "good", abandoned: "warn" };

/** @typedef {{moves: Move[], transfers: Transfer[], idleUntil?: number}} Listing */

/** @param {Move} m */
const hasEnded = (m) => m.Step === "done" || m.Step === "abandoned";

/** Nomad's agents and earlier releases have neither route. @param {string} path @param {AbortSignal} signal */
async function getList(path, signal) {
  try {
    return (await get(path, signal)) ?? [];
  } catch (error) {
    if (error instanceof ApiError) return [];
    throw error;
  }
}

/** @param {string} path @param {AbortSignal} signal @returns {Promise<Listing>} */
async function loadMoves(path, signal) {
  /** @type {Move[]} */
  const moves = await getList(path, signal);
  const copying = moves.filter((m) => m.Step === "copying");
  const senders = [...groupBy(copying, (m) => m.SourceNodeID).keys()];
  const lists = await Promise.all(
    senders.map((id) => getList(url`/v1/client/transfers?node_id=${id}`, signal).catch(() => [])),
  );
  return { moves, transfers: lists.flat() };
}

/** @param {number} seconds */
const timeLeft = (seconds) =>
  seconds < 120
    ? `${Math.ceil(seconds)} s`
    : seconds < 7200
      ? `${Math.round(seconds / 60)} min`
      : `${Math.round(seconds / 3600)} h`;

/** A node also lists the transfers from before a move turned back. @param {Transfer} t @param {Move} m */
const isCurrent = (t, m) => !t.UpdatedAt || dateOf(t.UpdatedAt) >= dateOf(m.StepTime);

/** @param {Move} m @param {Transfer[]} transfers */
function progressBar(m, transfers) {
  const volumes = (m.Volumes ?? []).map((v) => v.ID);
  const ids = [m.ID, ...volumes, ...(m.Instances ?? []).map((i) => i.AllocID)];
  const own = transfers.filter((t) => ids.includes(t.ID) && isCurrent(t, m));
  if (m.Step !== "copying" || !own.length) return null;
  const isMeasured =
    own.every((t) => t.BytesTotal) && volumes.every((id) => own.some((t) => t.ID === id));
  const sent = sum(own, (t) => t.BytesSent);
  const total = sum(own, (t) => t.BytesTotal);
  const rate = sum(own, (t) => t.BytesPerSecond);
  const stalled = !rate && own.some((t) => t.Stalled) ? ", stalled" : "";
  if (!isMeasured) return bar({}, 1, `${bytes(sent)} sent${stalled}`);
  if (sent >= total) return bar({ busy: 1 }, 1, `${bytes(sent)} sent, verifying`);
  const left = rate ? `, ${timeLeft((total - sent) / rate)} left` : stalled;
  return bar({ busy: sent }, total, `${bytes(sent)} of ${bytes(total)}${left}`);
}

/** @param {Move} m */
function subject(m) {
  const parts = [
    ...(m.Instances ?? [])
      .filter((i) => !i.Idle)
      .map((i) => (i.AllocID ? link(allocPage(i.AllocID), i.Name) : i.Name)),
    ...(m.Volumes ?? []).map((v) => `volume ${v.Name}`),
  ];
  return parts.length
    ? parts.map((part, i) => [i > 0 && ", ", part])
    : muted("hidden from this token");
}

/** @param {Move} m */
const stepBadge = (m) =>
  m.Step === "planned" && BLOCKING_WAITS.includes(m.Wait)
    ? badge("blocked", "warn")
    : badge(m.Step, STEP_TONES[m.Step] ?? "busy");

/** @param {string} id @param {string} name */
const nodeLink = (id, name) => id && link(nodePage(id), name || shortId(id));

/** @param {Listing} listing @param {boolean} showsSource */
const moveSection = ({ moves, transfers }, showsSource) =>
  moves.length > 0 &&
  section(
    "Moves",
    table({
      label: "Moves",
      rows: [...moves].sort((a, b) => Number(hasEnded(a)) - Number(hasEnded(b))),
      columns: {
        Name: subject,
        Step: stepBadge,
        ...(showsSource && { From: (m) => nodeLink(m.SourceNodeID, m.SourceNodeName) }),
        Target: (m) => nodeLink(m.TargetNodeID, m.TargetNodeName),
        Cause: (m) => m.Cause,
      },
      detail: (m) => progressBar(m, transfers) ?? m.Reason,
    }),
  );

/**
 * @param {string} path @param {boolean} expectsMoves polls often even while there is none
 * @param {(listing: Listing) => View} view
 */
function pollMoves(path, expectsMoves, view) {
  return poll(
    `${path} ${expectsMoves}`,
    BUSY_MS,
    async (signal, /** @type {Listing | undefined} */ previous) => {
      if (previous && performance.now() < (previous.idleUntil ?? 0)) return previous;
      const listing = await loadMoves(path, signal);
      const isIdle = !expectsMoves && listing.moves.every(hasEnded);
      return { ...listing, idleUntil: isIdle ? performance.now() + IDLE_MS : 0 };
    },
    (listing) => listing && view(listing),
  );
}

/** Lists the moves that leave the node, including those that have just ended. @param {Machine} n */
export const nodeMoves = (n) =>
  pollMoves(url`/v1/node/${n.ID}/moves`, Boolean(n.DrainStrategy), (listing) =>
    moveSection(listing, false),
  );

/** Lists the job's moves that have not ended. @param {Job} job @param {Diagnosis} diagnosis */
export const jobMoves = (job, { Health }) =>
  pollMoves(jobApi(job, "/moves"), Health === "progressing", ({ moves, transfers }) =>
    moveSection({ moves: moves.filter((m) => !hasEnded(m)), transfers }, true),
  );
