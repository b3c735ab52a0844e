import { useSyncExternalStore } from 'react';

/** One tick a second for every age on the screen, so they all change together and at little cost. */
const listeners = new Set<() => void>();
let now = Date.now();
let wasJustRead = false;
let timer: ReturnType<typeof setInterval> | null = null;

function tick(): void {
  now = Date.now();
  for (const listener of listeners) listener();
}

/**
 * The clock stands still while nothing shows it. The first render after that must get the current time, or it would
 * show wrong ages and be repeated. React demands the same answer throughout a render, so the time is read only once.
 */
function current(): number {
  if (timer === null && !wasJustRead) {
    now = Date.now();
    wasJustRead = true;
    queueMicrotask(() => {
      wasJustRead = false;
    });
  }
  return now;
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  if (timer === null) {
    now = current();
    timer = setInterval(tick, 1000);
  }
  return () => {
    listeners.delete(listener);
    if (listeners.size > 0 || timer === null) return;
    clearInterval(timer);
    timer = null;
  };
}

/** The current time, updated once a second, or in coarser steps. */
export const useNow = (stepMs = 1): number =>
  useSyncExternalStore(subscribe, () => Math.floor(current() / stepMs) * stepMs);
