import { toErrorInfo } from '../../../../contract/errors.ts';
import { datastoreOf, type VmwareVm } from '../../../../contract/vmware/vmwareState.ts';
import type { VmwareHost } from '../../../ports/vmware.ts';
import { unregisterOwn } from '../cleanUp.ts';
import { withHost } from '../reach.ts';
import type { ProbeVm } from './probeVm.ts';
import { wrong } from './reading.ts';
import type { Steps } from './steps.ts';

/** See `LockProof`. */
export interface LockOutcome {
  reload?: string;
  refuted?: true;
}

/** Registers, reloads and starts the VM as a failover does, and takes it away again. */
async function tryOn(other: VmwareHost, vmx: string): Promise<{ hasRun: boolean; reload: string }> {
  const id = await other.register(vmx);
  const current = async (): Promise<VmwareVm | undefined> =>
    (await other.state()).vms.find((vm) => vm.id === id);
  try {
    await other.takeOver?.(vmx, []);
    const error = await other.reload(id).then(() => undefined, toErrorInfo);
    const entry = await current();
    const answer =
      error === undefined ? 'accepted' : `${error.kind} (${(error.cause ?? error.message).slice(0, 300)})`;
    const reload = `${answer}; it is ${entry?.valid === true ? 'valid' : 'invalid'}, and ${entry?.vmx === vmx ? 'keeps' : 'loses'} its path.`;
    // A host may call a VM invalid whose .vmx is locked.
    if (entry?.valid !== true) return { hasRun: false, reload };
    const hasRun = await other.start(id).then(
      () => true,
      (thrown: unknown) => (toErrorInfo(thrown).kind === 'busy' ? false : Promise.reject(thrown as Error)),
    );
    return { hasRun, reload };
  } finally {
    if ((await current())?.power === 'on') await other.powerOff(id);
    await unregisterOwn(other, id);
  }
}

/** A host that fails during the probe loses its locks rightly. That must not end its protection, just when it is needed. */
async function mustStillRun(vm: ProbeVm): Promise<void> {
  const { valid, power, question } = await vm.current();
  const hasStorage = datastoreOf(await vm.reached.vmware.state(), vm.vmx)?.accessible === true;
  if (!valid || power !== 'on' || question !== undefined || !hasStorage)
    throw wrong('The VM stopped running while its locks were tried.');
}

/** The VM must run. Afterwards it is registered nowhere. */
export async function probeLocks(vm: ProbeVm, steps: Steps, second: string): Promise<LockOutcome> {
  const { host, vmware, known } = vm.reached;
  const outcome: LockOutcome = {};
  await steps.run('lock', async () => {
    const { hasRun, reload } = await withHost(host, second, (other) => tryOn(other.vmware, vm.vmx));
    outcome.reload = reload;
    if (!hasRun) return;
    await mustStillRun(vm);
    outcome.refuted = true;
    throw wrong(`${second} has started the VM while it ran here: the datastore does not lock.`);
  });
  await steps.run('takeover', () =>
    withHost(host, second, async ({ vmware: other }) => {
      // As after a fencing, which leaves the locks behind.
      if ((await other.takeOver?.(vm.vmx, [known.name])) === false)
        throw wrong(`${second} cannot tell which locks are those of ${known.name}.`);
      await vmware.powerOff(vm.id);
      await unregisterOwn(vmware, vm.id);
      if (!(await tryOn(other, vm.vmx)).hasRun) throw wrong(`${second} could not start the VM.`);
    }),
  );
  return outcome;
}
