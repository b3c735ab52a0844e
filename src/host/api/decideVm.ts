import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import type { DispatchCallResult } from '../../contract/host-api/dispatchProtocol.ts';
import { noteEvent } from '../cluster/history/note.ts';
import { configOf, type Host } from '../host.ts';

const lookMs = 20_000;
/** A host may have to finish a sync first. */
const decideMs = 70_000;

type WantedVms = DispatchCallResult<'vm.wanted'>['vms'];

/**
 * Passes an admin's decision about a VM that is down (name or UUID) to the host that tries to start it. Rejects
 * with `not-found` if no host does, and with `conflict` if several VMs have that name.
 */
export async function decideVmAnywhere(
  host: Host,
  vm: string,
  what: 'try-again' | 'leave-off',
  by?: string,
): Promise<void> {
  const looked = await askAll(host, (name) =>
    host.peers.call(name, 'vm.wanted', { vm }, { timeoutMs: lookMs }),
  );
  const { uuid, name } = theOnly(
    vm,
    looked.answers.flatMap(({ vms }) => vms),
    looked.silent,
  );
  const decided = await askAll(host, (there) =>
    host.peers.call(there, 'vm.decide', { uuid, what }, { timeoutMs: decideMs }),
  );
  if (!decided.answers.some(({ known }) => known)) throw notDecided(name, decided.silent);
  const text = what === 'try-again' ? `${name}: start requested.` : `${name}: left off.`;
  const event = { kind: 'vm-decided', severity: 'info', text } as const;
  const { told } = await noteEvent(host, { ...event, ...(by === undefined ? {} : { by }) });
  await told;
}

/** Asks all hosts of the cluster. `silent`: those that did not answer, with the reason. */
async function askAll<T>(
  host: Host,
  ask: (name: string) => Promise<T>,
): Promise<{ answers: T[]; silent: string[] }> {
  const { dispatch, nodeName } = await configOf(host);
  const answers: T[] = [];
  const silent: string[] = [];
  await Promise.all(
    Object.keys(dispatch?.hosts ?? { [nodeName]: [] }).map(async (name) => {
      try {
        answers.push(await ask(name));
      } catch (error) {
        silent.push(`${name}: ${toErrorInfo(error).message}`);
      }
    }),
  );
  return { answers, silent: silent.sort() };
}

/** A VM that is on several quorum disks is still one. A UUID counts before a name that looks like one. */
function theOnly(vm: string, found: WantedVms, silent: readonly string[]): WantedVms[number] {
  const byUuid = found.filter(({ uuid }) => uuid === vm.toLowerCase());
  const candidates = new Map((byUuid.length > 0 ? byUuid : found).map((one) => [one.uuid, one]));
  const [only] = candidates.values();
  if (only === undefined) {
    throw new MinimeError({
      kind: 'not-found',
      message: `No host has ${vm} as a VM that should run.`,
      ...(silent.length === 0 ? {} : { cause: `These did not answer: ${silent.join(' ')}` }),
    });
  }
  if (candidates.size === 1) return only;
  const list = [...candidates.values()].map(({ uuid, home }) => `${uuid} on ${home}`).sort();
  throw new MinimeError({
    kind: 'conflict',
    message: `${candidates.size} VMs are called ${vm}, so nothing was changed.`,
    cause: `They are ${list.join(', ')}.`,
    remedy: 'Use the UUID of the VM that you mean.',
  });
}

const notDecided = (name: string, silent: readonly string[]): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The decision about ${name} was not recorded on any host.`,
    cause:
      silent.length === 0
        ? 'Another admin has just decided about it.'
        : `Did not answer: ${silent.join(' ')}`,
    remedy: 'Try it again.',
  });
