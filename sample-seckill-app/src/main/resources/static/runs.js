// The server owns the current run and all results. This module fetches them, and the other modules display them.

import { call, repeat, sleep } from './common.js';

const POLL_INTERVAL = 300;

const listeners = [];
let requested = 0;
let applied = 0;
let current = null;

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
    current = overview?.current ?? null;
    listeners.forEach((listener) => listener(overview));
  }
}

// Calls the listener when the run has ended that caused the rejection of a request. Ignores other errors.
export async function onRejectionObsolete(error, listener) {
  if (error.type !== 'urn:seckill:run-in-progress') {
    return;
  }
  do {
    await sleep(POLL_INTERVAL);
  } while (current !== null || await isRunLockHeld());
  listener();
}

// The overview does not contain the run of another instance, but every run holds this lock.
function isRunLockHeld() {
  return call('GET', 'actuator/locks?id=run').then((lock) => lock.stored?.state === 'HELD', (error) => error.status !== 404);
}

export function watchRuns() {
  repeat(refreshRuns, POLL_INTERVAL);
}
