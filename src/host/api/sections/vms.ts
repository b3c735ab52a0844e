import { MinimeError } from '../../../contract/errors.ts';
import type { Vm, VmsSection } from '../../../contract/host-api/hostState.ts';
import type { VmStorage } from '../../../contract/host-api/storage.ts';
import type { GuestWatch } from '../../../contract/vm/guestWatch.ts';
import { readGuestNotes } from '../../cluster/run-files/guestWatch.ts';
import { rememberedAutostart } from '../../copies/rememberedAutostart.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { judgePortability, type PortabilityView } from '../../protection/portability/findings.ts';
import type { PortabilityReader } from '../../protection/portability/reader.ts';
import { kvmCopyId } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { describeSource, sharing } from '../../util/sharedPaths.ts';
import { labelledVm } from './copyLabels.ts';
import { StorageReader } from './storage.ts';

/** Remembers the last state: when each VM changed, and which VMs existed when the hypervisor went away. */
export class VmsReader {
  readonly #host: Host;
  readonly #portability: PortabilityReader;
  readonly #storageReader: StorageReader;
  #last: readonly Vm[] | undefined;
  #storage: VmStorage[] = [];

  constructor(host: Host, portability: PortabilityReader) {
    this.#host = host;
    this.#portability = portability;
    this.#storageReader = new StorageReader(host);
  }

  /** Rejects with `unreachable` if the hypervisor has never answered, since no VM is known then. */
  async read(): Promise<VmsSection> {
    const { vms, storage } = await this.#present();
    const now = this.#host.clock.now();
    const stamped = vms.map((vm) => withSince(vm, this.#last, now));
    this.#last = stamped;
    this.#storage = storage;
    return { vms: stamped, storage };
  }

  async #present(): Promise<{ vms: Vm[]; storage: VmStorage[] }> {
    try {
      const records = await this.#host.hypervisor.vms();
      const view = await this.#portability.view();
      const started = await rememberedAutostart(this.#host);
      const copies = await knownCopies(this.#host);
      const guests = await readGuestNotes(this.#host);
      const vms = records.map((record) => ({
        ...labelledVm(copies, describe(record, view), kvmCopyId(record.spec.copyMark)),
        ...(started.has(record.uuid) ? { startedByVmcl: true } : {}),
        ...guestOf(record, guests[record.uuid]?.shown),
      }));
      return { vms, storage: await this.#storageReader.read(records, view) };
    } catch (error) {
      if (!(error instanceof MinimeError) || this.#last === undefined) throw error;
      // The VMs still exist; only their state is unknown.
      const vms = this.#last.map(({ pause: _pause, ...vm }) => ({ ...vm, state: 'unknown' as const }));
      return { vms, storage: this.#storage };
    }
  }
}

function describe(record: VmRecord, view: PortabilityView): Vm {
  return {
    uuid: record.uuid,
    name: record.name,
    state: record.state,
    pause: record.pause,
    memory: record.spec.memory,
    ...(record.spec.hugePages === true ? { hugePages: true as const } : {}),
    vcpus: record.spec.vcpus,
    definitionHash: record.definitionHash,
    disks: record.spec.disks.map(({ target, source, device }) => ({
      target,
      ...(device === 'disk' ? {} : { device }),
      shared: source !== undefined && sharing(source, view) === 'yes',
      ...(source === undefined ? {} : { source: describeSource(source) }),
    })),
    autostart: record.autostart,
    protection: judgePortability(record, view),
  };
}

/** The agent looks only now and then, so the VM may have been powered off since. */
function guestOf({ state }: VmRecord, guest: GuestWatch | undefined): Pick<Vm, 'guest'> {
  if (state !== 'shut-off') return guest === undefined ? {} : { guest };
  return guest?.last === undefined ? {} : { guest: { state: 'unknown', last: guest.last } };
}

function withSince(vm: Vm, last: readonly Vm[] | undefined, now: number): Vm {
  const before = last?.find(({ uuid }) => uuid === vm.uuid);
  if (before === undefined) return last === undefined ? vm : { ...vm, stateSince: now };
  if (before.state !== vm.state) return { ...vm, stateSince: now };
  return before.stateSince === undefined ? vm : { ...vm, stateSince: before.stateSince };
}
