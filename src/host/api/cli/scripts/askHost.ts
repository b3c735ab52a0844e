import { MinimeError } from '../../../../contract/errors.ts';
import type { AdminCallName } from '../../../../contract/host-api/adminCall.ts';
import {
  type HostCallParams,
  type HostCallResult,
  hostCalls,
} from '../../../../contract/host-api/hostProtocol.ts';
import type { SectionName, Sections } from '../../../../contract/host-api/hostState.ts';
import { configOf, type Host } from '../../../host.ts';
import { answerCommand } from '../../consoles/answerCommand.ts';
import { loginHere } from '../../logChange.ts';

/** Each handler ends by itself, the latest a migration after a day. A connection reports a lost host earlier. */
const callMs = 48 * 60 * 60_000;
export const lookMs = 30_000;

export async function hostNames(host: Host): Promise<string[]> {
  const { nodeName, dispatch } = await configOf(host);
  return [...new Set([nodeName, ...Object.keys(dispatch?.hosts ?? {})])].sort();
}

/** Makes a call of the console on any host of the cluster. */
export async function askHost<K extends AdminCallName>(
  host: Host,
  to: string,
  call: K,
  params: HostCallParams<K>,
): Promise<HostCallResult<K>> {
  const login = await loginHere(host);
  const result =
    to === (await configOf(host)).nodeName
      ? await answerCommand(host, login, call, params)
      : (await host.peers.call(to, 'admin.call', { call, params, login }, { timeoutMs: callMs })).result;
  return hostCalls[call].result.parse(result) as HostCallResult<K>;
}

/** Rejects with `unreachable` if that host cannot read the section. */
export async function sectionOf<K extends SectionName>(
  host: Host,
  of: string,
  name: K,
): Promise<Sections[K]> {
  const { sections, errors } = await host.peers.call(
    of,
    'host.status',
    { sections: [name] },
    { timeoutMs: lookMs },
  );
  const section = sections[name];
  if (section !== undefined) return section as Sections[K];
  throw new MinimeError({
    kind: 'unreachable',
    host: of,
    message: `${of} cannot tell its state.`,
    cause: errors.map(({ title }) => title).join(' '),
    remedy: 'Look at "vmcl status", then try again.',
  });
}
