import { type ErrorInfo, toErrorInfo } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import type { LockProof, ProbeReport } from '../../../../contract/vmware/probe.ts';
import type { AutostartEntry, Datastore, VmwareState } from '../../../../contract/vmware/vmwareState.ts';
import { isOn, parseVmx } from '../../../../vmware/vmx.ts';
import type { Host } from '../../../host.ts';
import { onFirstDatastore, usableDatastores } from '../datastores.ts';
import { lockOf } from '../ownThings.ts';
import { type Reached, withHost } from '../reach.ts';
import { BackupProbe } from './backups.ts';
import { type LockOutcome, probeLocks } from './locks.ts';
import { ProbeVm } from './probeVm.ts';
import { wrong } from './reading.ts';
import { Steps } from './steps.ts';

interface ProbeOptions {
  /** Another host, and the ID of a datastore that both have. */
  second?: { host: string; datastore: string } | undefined;
  /** Tries only the locks of that datastore. */
  locksOnly?: boolean | undefined;
  signal: AbortSignal;
}

/** Without a place in the order, it moves none of the admin's VMs. */
const autostartEntry: AutostartEntry = {
  startOrder: -1,
  startDelay: -1,
  stopAction: 'powerOff',
  stopDelay: 7,
  waitForHeartbeat: 'systemDefault',
};

/** Tries each step that Minime needs on a tiny VM of its own. Rejects only if the host does not answer, or if it is cancelled. */
export const probe = (host: Host, name: string, options: ProbeOptions): Promise<ProbeReport> =>
  host.exclusively(lockOf(`probe-${name}`), () =>
    withHost(host, name, (reached) => new Probe(reached, options).run()),
  );

class Probe {
  readonly #options: ProbeOptions;
  readonly #steps: Steps;
  readonly #vm: ProbeVm;
  /** By the ID of the datastore. */
  readonly #writeErrors = new Map<string, ErrorInfo>();

  constructor(reached: Reached, options: ProbeOptions) {
    this.#options = options;
    this.#steps = new Steps(reached, options.signal);
    this.#vm = new ProbeVm(reached, options.signal);
  }

  async run(): Promise<ProbeReport> {
    const { host, vmware } = this.#vm.reached;
    const { second, locksOnly, signal } = this.#options;
    const state = await vmware.state();
    const datastore = await this.#write(state);
    let outcome: LockOutcome = {};
    try {
      if (datastore !== undefined && (await this.#steps.run('start', () => this.#vm.start()))) {
        if (locksOnly !== true) await this.#probeHost(state, datastore);
        if (datastore.id === second?.datastore)
          outcome = await probeLocks(this.#vm, this.#steps, second.host);
      }
    } finally {
      await this.#steps.run('remove', () => this.#vm.remove());
    }
    signal.throwIfAborted();
    const at = host.clock.now();
    return {
      at,
      product: `${state.product} ${state.version}`,
      build: state.build,
      freeLicence: state.freeLicence,
      datastore: datastore?.type ?? 'none',
      steps: this.#steps.report(),
      locks: this.#lockProofs(state, outcome, at),
    };
  }

  /** Undefined if no datastore takes the VM. */
  async #write(state: VmwareState): Promise<Datastore | undefined> {
    const { second, locksOnly } = this.#options;
    const shared = state.datastores.filter(({ id }) => id === second?.datastore);
    const choices = locksOnly === true ? shared : [...new Set([...shared, ...usableDatastores(state)])];
    let written: Datastore | undefined;
    await this.#steps.run('write', async () => {
      written = await onFirstDatastore(this.#vm.reached, choices, (datastore) =>
        this.#vm.write(datastore).catch((error: unknown) => {
          this.#writeErrors.set(datastore.id, toErrorInfo(error));
          throw error;
        }),
      );
    });
    return written;
  }

  async #probeHost(state: VmwareState, datastore: Datastore): Promise<void> {
    const { reached, id, vmx } = this.#vm;
    const { vmware } = reached;
    const backups = new BackupProbe(this.#vm, this.#steps);
    await backups.whileOn(state, datastore);
    if (await this.#steps.run('mark', () => vmware.powerOff(id))) {
      // Only then does a VM that went off without this mark count as crashed.
      await this.#steps.run('mark', async () => {
        if (!isOn(parseVmx(await vmware.readFile(vmx, limits.vmxFile.value)), 'cleanShutdown'))
          throw wrong('A power-off is not marked as clean, so VMs that crash are only reported.');
      });
      await backups.whileOff();
      await this.#steps.run('start', () => this.#vm.start());
    }
    await this.#steps.run('autostart', async () => {
      // A start action would switch autostart on for the whole host, so the VM gets one only where that is on already.
      await vmware.setAutostart(
        id,
        state.vms.some((vm) => vm.autostart),
        autostartEntry,
      );
      await vmware.setAutostart(id, false);
      const now = await this.#vm.current();
      if (now.autostart || now.autostartEntry?.stopDelay !== autostartEntry.stopDelay)
        throw wrong('The host does not keep the rest of an autostart entry whose start action is cleared.');
    });
  }

  #lockProofs({ datastores, build }: VmwareState, outcome: LockOutcome, at: number): LockProof[] {
    const { second } = this.#options;
    const shared = datastores.find(({ id }) => id === second?.datastore);
    if (second === undefined || shared === undefined) return [];
    const { id, name, type } = shared;
    const proved = this.#steps.hasPassed('lock') && this.#steps.hasPassed('takeover');
    const errors = (['start', 'lock', 'takeover'] as const).flatMap(
      (step) => this.#steps.of(step).error ?? [],
    );
    const error = proved ? undefined : (this.#writeErrors.get(id) ?? errors[0]);
    const tried = { ...outcome, at, build, second: second.host, error, failures: proved ? 0 : 1 };
    return [{ datastore: id, name, type, proved, tried }];
  }
}
