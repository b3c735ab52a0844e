import { toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { isRedundantHere } from '../../copies/gate.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { dropDefinition } from './dropDefinition.ts';

type Answer = DispatchCallResult<'vm.forget'>;

const surveyMs = 10_000;
/** The holder syncs before it answers. */
const securedMs = 70_000;
/** A start of the VM that is in progress here means that it is wanted here, so we do not wait for it. */
const startWaitS = 1;

/**
 * Forgets the local copy of a VM that `holder` runs. An earlier start here left it behind, because this host
 * died or the start was given up.
 *
 * | here | `holder` itself reports | result |
 * |---|---|---|
 * | not known | | already done |
 * | not confirmed off, or being started | | refused |
 * | off, but this host has not rejoined | | refused: its last run record may want the VM, so the rejoin decides |
 * | off | not running there, or not on its quorum disk | refused: two copies are better than none |
 * | off | running there, but as another copy | refused: an admin decides about an outdated copy |
 * | off | running there, and on its quorum disk | forgotten, here and on this host's quorum disk |
 *
 * Never rejects.
 */
export async function forgetVm(host: Host, vm: { uuid: string; holder: string }): Promise<Answer> {
  const refused = (reason: string): Answer => ({ forgotten: false, reason });
  try {
    const { uuid, holder } = vm;
    const self = await nodeNameOf(host);
    if (holder === self) return refused(`${self} holds it itself.`);
    return await host.exclusively(
      `start-${uuid}`,
      async () => {
        const before = await definitionStateOf(host, uuid);
        if (before === 'not known') return { forgotten: true };
        if (before !== 'off') return refused(`${self}: ${before}`);
        if (!(await hasFlag(host, 'rejoined'))) return refused(`${self} has not rejoined yet.`);
        const doubt = await reasonToKeep(host, vm);
        if (doubt !== undefined) return refused(doubt);
        return await host.exclusively('sync', async () => {
          // Check again, since the holder took a while to answer.
          const now = await definitionStateOf(host, uuid);
          if (now !== 'off') return now === 'not known' ? { forgotten: true } : refused(`${self}: ${now}`);
          await dropDefinition(host, uuid);
          host.log.info({ uuid, holder }, 'removed the stale copy of a VM that another host has');
          return { forgotten: true };
        });
      },
      startWaitS,
    );
  } catch (error) {
    return refused(toErrorInfo(error).message);
  }
}

/**
 * According to the hypervisor and the processes: `not known`, `off`, or a sentence that says why the VM may
 * not be forgotten.
 */
async function definitionStateOf(host: Host, uuid: string): Promise<string> {
  const [vms, processes] = await Promise.all([host.hypervisor.vms(), host.hypervisor.processes()]);
  if (processes.includes(uuid)) return 'it runs here.';
  const vm = vms.find((each) => each.uuid === uuid);
  if (vm === undefined) return 'not known';
  if (vm.incoming === true) return 'it is being received here.';
  return isOff(vm.state) ? 'off' : `it is ${vm.state} here.`;
}

/**
 * Why the VM may not be forgotten; undefined if it may. Asks the holder itself, because a request to forget a
 * VM is not trusted.
 */
async function reasonToKeep(
  host: Host,
  { uuid, holder }: { uuid: string; holder: string },
): Promise<string | undefined> {
  const survey = await host.peers.call(holder, 'survey', {}, { timeoutMs: surveyMs });
  if (survey.host !== holder) return `${holder} answers as ${survey.host}.`;
  const there = survey.running.find((each) => each.uuid === uuid);
  if (there === undefined) return `It does not run on ${holder}.`;
  if (!(await isRedundantHere(host, there, holder))) return `${holder} has another copy of it.`;
  const { secured, reason } = await host.peers.call(
    holder,
    'vm.secured',
    { uuid, wanted: false },
    { timeoutMs: securedMs },
  );
  return secured ? undefined : (reason ?? `${holder} has not saved it.`);
}
