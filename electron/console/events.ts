import {
  type ConsoleEvent,
  type ConsoleEventData,
  type ConsoleEventName,
  consoleEvents,
} from '../../src/contract/console-api/consoleApi.ts';

/** Where the parts of the core announce changes of state. */
export interface EventHub {
  emit<K extends ConsoleEventName>(name: K, data: ConsoleEventData<K>): void;
  onEvent(listener: (event: ConsoleEvent) => void): () => void;
  /** Number of the last event. */
  sequence(): number;
}

/** @param check validates every event against the contract before it is sent. */
export function createEventHub(check: boolean): EventHub {
  const listeners = new Set<(event: ConsoleEvent) => void>();
  let sequence = 0;
  /** The first is being delivered. A listener may emit, and a window drops an event that comes after a later one. */
  const waiting: ConsoleEvent[] = [];
  return {
    emit(name, data) {
      if (check) consoleEvents[name].parse(data);
      sequence += 1;
      // The signature of this function guarantees that name and data match, which a union cannot express.
      const event = { sequence, name, data } as ConsoleEvent;
      if (waiting.push(event) > 1) return;
      try {
        for (const each of waiting) for (const listener of listeners) listener(each);
      } finally {
        waiting.length = 0;
      }
    },
    onEvent(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    sequence: () => sequence,
  };
}
