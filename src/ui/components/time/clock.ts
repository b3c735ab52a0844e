import { useSyncExternalStore } from 'react';

/** One tick a second for every age on the screen, so they all change together and at little cost. */
const listeners = new Set<() => void>();
let now = Date.now();
let timer: ReturnType<typeof setInterval> | null = null;

function tick(): void {
  now = Date.now();
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  if (timer === null) {
    now = Date.now();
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
export const useNow = (stepMs = 1): number => useSyncExternalStore(subscribe, () => now - (now % stepMs));
