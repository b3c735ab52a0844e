import { type ReplicaSettings, type VmwareReplica } from '../../../contract/vm/replicas.ts';
import { type VmwareState, type VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { needsOf } from '../../../planner/vmware/places.ts';
import { type Host } from '../../host.ts';
import { generationIn } from '../../replicas/generation.ts';
import { lossUntil, momentNow } from '../../replicas/loss.ts';
import { findOnDatastores } from '../../replicas/onDatastore.ts';
import { isClone } from '../../replicas/origins.ts';
import { canStart, type Moment } from '../../replicas/records.ts';
import { replicaSettings } from '../../replicas/settings.ts';
import { readSending } from '../../replicas/status.ts';
import { type CopyRecord, isOutdatedOnVmware } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { pollReplicas } from '../../store/voters.ts';
import { HostWatch } from '../hostWatch.ts';
import { lastWriteOf } from './afterSiteStop.ts';
import { entryOf, type FailoverState } from './state.ts';

interface Found {
  host: string;
  moment: Moment;
}

const searchEveryMs = 30_000;
/** Consoles get the whole view anew when a figure changes. */
const shownStepS = 30;

/** The replicas of the VMs on ESXi. While a VM's host answers, its sender tells. Then the replicas themselves do. */
export class ReplicaOutlook {
  /** By `.vmx`, as are the searches. */
  replicas: ReadonlyMap<string, VmwareReplica> = new Map();
  origins: ReplicaSettings['origins'];
  /** The `.vmx` of each replicated VM that is on shared datastores now, and has no replica that could start. */
  needless: ReadonlySet<string> = new Set();
  readonly #host: Host;
  readonly #searches = new Map<string, { at: number; isDone?: true; found?: Found | undefined }>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** True until it is known whether this VM of a silent host has a replica, or it is no longer replicated. */
  isSought(vmx: string): boolean {
    return this.replicas.has(vmx) && this.#searches.has(vmx) && this.#searches.get(vmx)?.isDone !== true;
  }

  async read(failover: FailoverState, watches: readonly HostWatch[], copies: CopyRecord): Promise<void> {
    const host = this.#host;
    const { vmware: wishes = {}, origins } = await replicaSettings(host);
    this.origins = origins;
    const replicas = new Map<string, VmwareReplica>();
    const needless = new Set<string>();
    if (Object.keys(wishes).length === 0) {
      this.replicas = replicas;
      this.needless = needless;
      return;
    }
    const [sending, now] = await Promise.all([readSending(host), momentNow(host)]);
    for (const {
      state,
      live,
      uuids,
      reached: { known },
    } of watches)
      for (const vm of state?.vms ?? []) {
        const { vmx, uuid: own } = vm;
        const uuid = own || (uuids.get(vmx) ?? '');
        const wish = wishes[uuid];
        if (wish === undefined || isOutdatedOnVmware(copies, { uuid, vmx }) || isClone(this, { uuid, vmx }))
          continue;
        const { peer, at, error } =
          sending.find((each) => each.uuid === uuid && each.from === known.name) ?? {};
        const isSent =
          live !== undefined && own !== '' && !(error !== undefined && lacksDatastore(watches, peer));
        if (isSent) this.#searches.delete(vmx);
        const sent =
          peer === undefined || at === undefined ? undefined : { host: peer, moment: { ...now, at } };
        const found = isSent ? sent : this.#search(uuid, vmx, watches);
        if (found === undefined && state !== undefined && isShared(state, vm, watches)) needless.add(vmx);
        const off = entryOf(failover, known.name)?.off;
        const step = off === undefined ? shownStepS : 1;
        replicas.set(vmx, {
          mostLossS: wish.mostLossS,
          isFenced: off && true,
          ...(found && {
            host: found.host,
            at: off && found.moment.at,
            lossS:
              step *
              Math.ceil(lossUntil(found.moment, now, lastWriteOf(entryOf(failover, known.name))) / step),
            onKvm: !watches.some(({ reached }) => reached.known.name === found.host) || undefined,
          }),
        });
      }
    this.replicas = replicas;
    this.needless = needless;
  }

  #search(uuid: string, vmx: string, watches: readonly HostWatch[]): Found | undefined {
    const { clock, log } = this.#host;
    const search = this.#searches.get(vmx) ?? { at: Number.NEGATIVE_INFINITY };
    this.#searches.set(vmx, search);
    if (clock.elapsed() - search.at > searchEveryMs && watches.every(({ isAsked }) => isAsked)) {
      search.at = Number.POSITIVE_INFINITY;
      void newestReplica(this.#host, uuid, vmx, watches)
        .catch((error: unknown) => log.warn({ error, uuid }, 'cannot look for a replica'))
        .then((found) => Object.assign(search, { found, isDone: true, at: clock.elapsed() }));
    }
    return search.found;
  }
}

/** True if another host has each datastore of the VM too. `state` is that of the VM's own host. */
function isShared(state: VmwareState, vm: VmwareVm, watches: readonly HostWatch[]): boolean {
  if (!vm.valid) return false;
  const { datastores } = needsOf(state, vm);
  const others = watches.filter((watch) => watch.state !== state);
  const isElsewhere = (id: string): boolean =>
    others.some((other) => other.state?.datastores.some((store) => store.id === id));
  return datastores.length > 0 && datastores.every(isElsewhere);
}

/** The replica may lie on that one. */
const lacksDatastore = (watches: readonly HostWatch[], name: string | undefined): boolean =>
  watches.some(
    ({ reached, state }) =>
      reached.known.name === name && state?.datastores.some(({ accessible }) => !accessible),
  );

async function newestReplica(
  host: Host,
  uuid: string,
  vmx: string,
  watches: readonly HostWatch[],
): Promise<Found | undefined> {
  const [now, copies] = await Promise.all([momentNow(host), knownCopies(host)]);
  const onEsxi = async ({ reached }: HostWatch): Promise<Found | []> => {
    const { held } =
      (await findOnDatastores(reached, uuid).catch((error: unknown) =>
        host.log.warn({ error, uuid }, `cannot look for a replica on ${reached.known.name}`),
      )) ?? {};
    return canStart(held) && held?.vmware?.vmx === vmx && held.generation === generationIn(copies.get(uuid))
      ? { host: reached.known.name, moment: held.moment }
      : [];
  };
  const [{ answers }, ...esxi] = await Promise.all([
    pollReplicas(host),
    ...watches
      .filter(({ live, reached }) => live !== undefined && reached.known.workstation === undefined)
      .map(onEsxi),
  ]);
  const linux = [...answers].flatMap(([name, { held }]) =>
    held.flatMap((each) =>
      each.uuid === uuid && each.vmx === vmx && each.lossS !== undefined
        ? { host: name, moment: { ...now, at: now.at - 1000 * each.lossS } }
        : [],
    ),
  );
  return [...esxi.flat(), ...linux].sort((one, other) => other.moment.at - one.moment.at)[0];
}
