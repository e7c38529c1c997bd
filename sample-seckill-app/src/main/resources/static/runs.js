// The server owns the current run and all results. This module fetches them, and the other modules display them.

import { call, repeat } from './common.js';

const POLL_INTERVAL = 300;

const listeners = [];
let requested = 0;
let applied = 0;

// A listener receives the overview, or null if the instance does not respond.
export function onRuns(listener) {
  listeners.push(listener);
}

export async function refreshRuns() {
  const request = ++requested;
  const overview = await call('GET', 'api/scenarios').catch(() => null);
  // Responses can overtake each other.
  if (request > applied) {
    applied = request;
    listeners.forEach((listener) => listener(overview));
  }
}

export function watchRuns() {
  repeat(refreshRuns, POLL_INTERVAL);
}
