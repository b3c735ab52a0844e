import { createStore, type StoreApi } from 'zustand/vanilla';
import type {
  CallInput,
  CallOutput,
  ConsoleBridge,
  ConsoleCallName,
  ConsoleEvent,
} from '../../contract/console-api/consoleApi.ts';
import { MinimeError } from '../../contract/errors.ts';
import { followConsole } from '../bridge/index.ts';
import { gather } from './gather.ts';
import { applyEvent, applySnapshot } from './reduce.ts';
import { type ConsoleState, initialState } from './state.ts';
import { createStreams, type OpenStream } from './streams.ts';

/** Resolves with the result of the call. Rejects with a `MinimeError` that can be shown as it is. */
export type Call = <K extends ConsoleCallName>(name: K, input: CallInput<K>) => Promise<CallOutput<K>>;

/** The renderer's only connection to the core: a store kept in sync with it, calls, and streams. */
export interface ConsoleClient {
  store: StoreApi<ConsoleState>;
  call: Call;
  openStream: OpenStream;
  dispose: () => void;
}

/** Too short to notice, and long enough that a busy site renders at most twenty times a second. */
const gatherMs = 50;

export function createConsoleClient(bridge: ConsoleBridge, now: () => number = Date.now): ConsoleClient {
  const store = createStore<ConsoleState>(initialState);
  const events = gather<ConsoleEvent>(gatherMs, (gathered) =>
    store.setState((state) => gathered.reduce(applyEvent, state)),
  );
  const call: Call = async (name, input) => {
    const result = await bridge.call(name, input);
    // When a call resolves, the store already has the events that the core sent before its answer.
    events.flush();
    if (!result.ok) throw new MinimeError(result.error);
    return result.value;
  };
  const streams = createStreams(bridge);
  const endFollowing = followConsole(bridge, {
    onSnapshot: (snapshot) => {
      events.flush();
      store.setState((state) => applySnapshot(state, snapshot));
    },
    onEvent: events.add,
    onLink: (linkUp, end) => {
      events.flush();
      store.setState((state) => ({
        ...{ linkUp, linkEnd: end ?? null },
        linkLostAt: linkUp ? null : (state.linkLostAt ?? now()),
        // Without a snapshot, there is no screen that could say so.
        ...(end === undefined || state.phase === 'ready'
          ? {}
          : { phase: 'failed' as const, startError: end }),
      }));
    },
    onError: (startError) =>
      store.setState((state) =>
        // The link was lost again at once. The screen stays as it is: the admin may be typing there.
        state.phase === 'ready' && !state.linkUp ? {} : { phase: 'failed', startError },
      ),
  });
  const dispose = () => {
    endFollowing();
    streams.dispose();
  };
  return { store, call, openStream: streams.open, dispose };
}
