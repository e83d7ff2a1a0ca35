// SPDX-License-Identifier: Apache-2.0
// Client for the agent's HTTP API. Requests carry the user's ACL token and selected region.

/** The longest silence of a read. It exceeds the ten seconds between an event stream's heartbeats. */
const READ_TIMEOUT_MS = 15000;

export class ApiError extends Error {
  /** @param {number} status @param {string} text */
  constructor(status, text) {
    super(text);
    this.status = status;
  }
}

/** The connection to the agent failed. */
export class NetworkError extends Error {}

/**
 * The browser reports a failed connection as a TypeError, like a mistake in the page's own code.
 * @param {unknown} error @returns {never}
 */
function rethrowAsNetworkError(error) {
  throw error instanceof TypeError ? new NetworkError("The connection failed.") : error;
}

export const session = {
  get token() {
    return localStorage.getItem("nomadTokenSecret") ?? "";
  },
  set token(secret) {
    localStorage.setItem("nomadTokenSecret", secret);
  },
  get region() {
    return sessionStorage.getItem("region") ?? "";
  },
  set region(name) {
    sessionStorage.setItem("region", name);
  },
};

/**
 * Template tag that percent-encodes the interpolated values.
 * @param {TemplateStringsArray} texts @param {(string | number)[]} values
 */
export const url = (texts, ...values) => String.raw(texts, ...values.map(encodeURIComponent));

/** @param {Named} job @param {string} rest */
export const jobApi = (job, rest = "") =>
  url`/v1/job/${job.ID}` + rest + url`?namespace=${job.Namespace}`;

/** @param {string} path */
export function apiUrl(path) {
  const address = new URL(path, location.origin);
  if (session.region) address.searchParams.set("region", session.region);
  return address;
}

/** @param {string} path @param {RequestInit} options */
export async function request(path, options = {}, token = session.token) {
  const headers = { "X-Requested-With": "nomad", ...(token && { "X-Nomad-Token": token }) };
  const pending = fetch(apiUrl(path), { ...options, headers, cache: "no-store" });
  const response = await pending.catch(rethrowAsNetworkError);
  if (!response.ok) throw new ApiError(response.status, await response.text());
  return response;
}

/** @param {string} path @param {AbortSignal} [signal] */
export async function getText(path, signal) {
  let text = "";
  for await (const piece of streamText(path, signal, READ_TIMEOUT_MS)) text += piece;
  return text;
}

/** @param {string} path @param {AbortSignal} [signal] */
export const get = async (path, signal) => JSON.parse(await getText(path, signal));

/** @param {string} path @param {object} body */
export async function send(path, body = {}, method = "PUT") {
  const text = await (await request(path, { method, body: JSON.stringify(body) })).text();
  return text ? JSON.parse(text) : null;
}

/**
 * @param {string} path @param {AbortSignal} [signal]
 * @param {number} [timeout] the milliseconds without data after which the request fails
 */
export async function* streamText(path, signal, timeout) {
  const watchdog = new AbortController();
  const expire = () => watchdog.abort(new NetworkError("The request timed out."));
  /** @template T @param {Promise<T>} step */
  function withTimeout(step) {
    const timer = timeout && setTimeout(expire, timeout);
    return step
      .catch((error) => rethrowAsNetworkError(watchdog.signal.reason ?? error))
      .finally(() => clearTimeout(timer));
  }
  const either = signal ? AbortSignal.any([signal, watchdog.signal]) : watchdog.signal;
  const { body } = await withTimeout(request(path, { signal: either }));
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  for (let piece; reader && !(piece = await withTimeout(reader.read())).done;) yield piece.value;
}

/**
 * Yields the events of each new state change. A heartbeat, which always comes first, yields [].
 * @param {string[]} topics @param {string} namespace @param {AbortSignal} signal
 * @returns {AsyncGenerator<StreamEvent[]>}
 */
export async function* streamEvents(topics, namespace, signal) {
  const path = url`/v1/event/stream?index=${Number.MAX_SAFE_INTEGER}&namespace=${namespace}`;
  let rest = "";
  for await (const piece of streamText(
    path + topics.map((t) => url`&topic=${t}`).join(""),
    signal,
    READ_TIMEOUT_MS,
  )) {
    const lines = piece.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    for (const line of lines) yield JSON.parse(line).Events ?? [];
  }
}

/** @param {number} ms */
export const sleep = (ms) => new Promise((done) => setTimeout(done, ms));

/** @param {string} text */
export const base64 = (text) =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));

/**
 * Returns null if the agent responds with an error, for data that a page can do without.
 * @param {string} path
 */
export const getOptional = (path) =>
  get(path).catch((error) => {
    if (error instanceof ApiError) return null;
    throw error;
  });

/** @param {unknown} error */
export const isForbidden = (error) => error instanceof ApiError && error.status === 403;
