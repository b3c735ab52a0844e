import type { Login } from '../../contract/host-api/adminCall.ts';
import type { Host } from '../host.ts';

/**
 * Who makes a call: an admin, another host by itself, or an admin through the host `peer`. A function is asked only if
 * there is something to log.
 */
export type Caller = (Login & { peer?: string }) | { peer: string } | (() => Promise<Login>);

export const loginHere = async (host: Host): Promise<Login> =>
  (await host.changeLog?.login()) ?? { account: 'root' };

/**
 * The only parameters whose text is logged, or into which the log looks. Any other one may be a secret, also one that
 * is added later.
 */
const shownFields: ReadonlySet<string> = new Set([
  ...[
    'by',
    'editedBy',
    'arguments',
    'action',
    'what',
    'kind',
    'step',
    'id',
    'name',
    'uuid',
    'uuids',
    'vm',
    'as',
  ],
  ...[
    'host',
    'hosts',
    'home',
    'holder',
    'target',
    'to',
    'without',
    'repository',
    'folder',
    'point',
    'device',
    'into',
  ],
  ...['request', 'order', 'spec', 'copy', 'change', 'problems'],
]);
const longestText = 300;
const longestList = 100;
const deepest = 4;

/** People put passwords into addresses, even where that is refused later. */
const withoutCredentials = (text: string): string =>
  text
    .replace(/^([a-z][\w+.-]*:\/\/|(?![a-z][\w+.-]*:\/\/))[^/@]*:.*@/is, '$1…@')
    .replace(/(:\/\/[^?]*)\?.*/s, '$1?…');

/** What the log may show of the parameters of a call. Pure. */
export function shownOf(value: unknown, depth = 0): unknown {
  if (typeof value === 'string')
    return withoutCredentials(value.slice(0, 20 * longestText)).slice(0, longestText);
  if (typeof value !== 'object' || value === null) return value;
  if (depth > deepest) return undefined;
  if (Array.isArray(value)) {
    const more = value.length > longestList ? [`and ${value.length - longestList} more`] : [];
    return [...value.slice(0, longestList).map((each) => shownOf(each, depth + 1)), ...more];
  }
  const shown = Object.entries(value).filter(
    ([key, each]) => shownFields.has(key) || typeof each === 'boolean' || typeof each === 'number',
  );
  return Object.fromEntries(shown.map(([key, each]) => [key, shownOf(each, depth + 1)]));
}

/** Logs a call or command that changes something. Never rejects: a log that fails must not stop an admin. */
export async function logChange(
  host: Host,
  caller: Caller,
  what: { call: string } | { command: string },
  params: unknown,
): Promise<void> {
  const who = typeof caller === 'function' ? await caller() : caller;
  const entry = { ...who, ...what, params: shownOf(params) };
  // A failover must not wait for a tool, and what answers other hosts logs to the journal anyway.
  if (!('account' in who)) host.log.info(entry, 'answering another host');
  else if (host.changeLog === undefined) host.log.info(entry, 'making a change');
  else
    await host.changeLog
      .write(entry)
      .catch((error: unknown) => host.log.warn({ ...entry, error }, 'cannot write to the log of changes'));
}
