import { setMaxListeners } from 'node:events';
import pLimit from 'p-limit';
import { disksFromPoints } from '../../../contract/backups/pointPlace.ts';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import { type ReplicaWish, shortestIntervalS } from '../../../contract/vm/replicas.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { pause, withTimeout } from '../../../util/time.ts';
import { MiB, minuteMs } from '../../../util/units.ts';
import { kvmCopyId, standingOf } from '../../copies/entry.ts';
import { knownCopies } from '../../copies/store.ts';
import { configOf } from '../../host.ts';
import { type VmRecord } from '../../ports/hypervisor.ts';
import { localDisksOf } from '../../replicas/localDisks.ts';
import { replicaSources } from '../../replicas/records.ts';
import { replicaSettings } from '../../replicas/settings.ts';
import { readSending, sendingFile, wishedPeer } from '../../replicas/status.ts';
import { isSharedPath } from '../../util/sharedPaths.ts';
import { Limiter } from '../run/limiter.ts';
import { type ReplicaPeer } from '../targets/replica/replicaCalls.ts';
import { plannedHosts, viewOfPeers } from './choosePeer.ts';
import { offStamp } from './pass.ts';
import { PeerLinks } from './peerLinks.ts';
import { type Replicating } from './ports.ts';
import { ReplicaUpkeep } from './upkeep.ts';
import { type SenderParts, type Sighted, VmSender } from './vmSender.ts';

const roundMs = shortestIntervalS * 1000;
/** A peer that is slower delays no other. */
const answerMs = 2000;
const askPeersEveryMs = 10 * minuteMs;

/** Sends the passes of all replicated VMs of this host, and tidies up, until `signal` is aborted. */
export async function replicate(platform: Replicating, signal: AbortSignal): Promise<void> {
  const { host } = platform;
  setMaxListeners(0, signal);
  await host.exclusively('backup-replication', async () => {
    const [sender, upkeep] = [new Sender(platform, signal), new ReplicaUpkeep(platform, signal)];
    // With it, definitions are read only when they have changed.
    const watch = host.hypervisor.watch(() => undefined);
    try {
      while (!signal.aborted) {
        const next = pause(host.clock, roundMs, { signal });
        upkeep.look();
        await sender.round().catch((error: unknown) => sender.failed(error));
        await next;
      }
    } finally {
      watch.stop();
      await sender.end();
    }
  });
}

class Sender {
  readonly #parts: SenderParts;
  readonly #vms = new Map<string, VmSender>();
  #limit = { mib: -1, limiter: undefined as Limiter | undefined };
  #askedAt: number;
  #judged = '';

  constructor(platform: Replicating, signal: AbortSignal) {
    const display = sendingFile(platform.host);
    this.#askedAt = platform.host.clock.elapsed();
    this.#parts = {
      platform,
      signal,
      links: new PeerLinks(platform),
      lanes: { short: pLimit(3), long: pLimit(1), choosing: pLimit(1) },
      pace: async (bytes, stop) => await this.#limit.limiter?.take(bytes, stop),
      assigned: () => new Map([...this.#vms].map(([uuid, { peers }]) => [uuid, peers.at(-1)])),
      onChange: () => void display.show([...this.#vms.values()].map(({ status }) => status)),
    };
  }

  async round(): Promise<void> {
    const {
      platform: { host },
      links,
      onChange,
    } = this.#parts;
    const { clock } = host;
    const at = clock.now();
    // Each peer notes its own time first, so that "unchanged" claims nothing about a later one.
    const looked = new Map<string, { link: ReplicaPeer; idle: { uuid: string; pass: string }[] }>();
    const look = async (name: string): Promise<void> => {
      const link = links.to(name);
      await withTimeout(link.ask('look', {}), answerMs, { clock });
      looked.set(name, { link, idle: [] });
    };
    await Promise.allSettled(
      [
        ...new Set(
          [...this.#vms.values()].flatMap(({ status }) =>
            status.error === undefined ? (status.peer ?? []) : [],
          ),
        ),
      ].map(look),
    );
    for (const [sender, seen] of await this.#sight()) {
      const peer = looked.get(sender.status.peer ?? '');
      if (peer === undefined && sender.working === undefined) sender.renewed(undefined);
      const pass = sender.look(seen);
      if (pass !== undefined) peer?.idle.push({ uuid: seen.vm.uuid, pass });
    }
    for (const { link, idle: vms } of [...looked.values()].filter(({ idle }) => idle.length > 0)) {
      const answer = await withTimeout(link.ask('unchanged', { vms }), answerMs, { clock }).catch(
        () => undefined,
      );
      for (const { uuid } of vms)
        this.#vms.get(uuid)?.renewed(answer?.lacking.includes(uuid) === false ? at : undefined);
    }
    onChange();
  }

  failed(error: unknown): void {
    this.#parts.platform.host.log.warn({ error }, 'cannot look at the replicated VMs');
    for (const { status } of this.#vms.values()) status.error = toErrorInfo(error);
    if (this.#vms.size > 0) this.#parts.onChange();
  }

  async end(): Promise<void> {
    this.#parts.links.close();
    await Promise.all([...this.#vms.values()].flatMap(({ working }) => working ?? []));
  }

  async #sight(): Promise<[VmSender, Sighted][]> {
    const { host, images, replication } = this.#parts.platform;
    const [settings, record, { nodeName, sharedFolders = [], dispatch }, mounts] = await Promise.all([
      replicaSettings(host),
      knownCopies(host),
      configOf(host),
      host.machine.mounts(),
    ]);
    if (settings.limit !== this.#limit.mib)
      this.#limit = { mib: settings.limit, limiter: new Limiter(settings.limit * MiB, host.clock) };
    const all = await host.hypervisor.vms();
    const own = all.filter(
      (vm) =>
        vm.uuid in settings.vms &&
        vm.persistent &&
        standingOf(record.get(vm.uuid), kvmCopyId(vm.spec.copyMark)) === 'current',
    );
    for (const [uuid, sender] of this.#vms) {
      if (sender.working !== undefined || own.some((vm) => vm.uuid === uuid)) continue;
      this.#vms.delete(uuid);
      for (const vm of all.filter((each) => each.uuid === uuid && !(uuid in settings.vms)))
        await sender.endTracking(vm);
    }
    if (own.length === 0) return [];
    this.#judgePeers().catch((error: unknown) =>
      host.log.info({ error }, 'cannot judge the hosts that keep replicas'),
    );
    const marks = await replication.writeMarks();
    const sight = async (vm: VmRecord, wish: ReplicaWish): Promise<[VmSender, Sighted]> => {
      const sender = this.#vms.get(vm.uuid) ?? (await this.#add(vm));
      const local = localDisksOf(vm.spec, (path) => isSharedPath(path, { mounts, sharedFolders }));
      const { run, writes = await offStamp(images, local.disks).catch(() => '') } = marks.get(vm.name) ?? {};
      const generation = record.get(vm.uuid)?.current?.id;
      sender.isPeerUnfit ||= dispatch?.hosts[sender.status.peer ?? nodeName] === undefined;
      return [
        sender,
        {
          ...local,
          vm,
          wish,
          run,
          generation,
          obstacle: local.obstacle ?? whyNotNow(vm, run),
          mark: [generation, vm.definitionHash, run, writes].join(),
          wanted: [await wishedPeer(host, vm.uuid), wish.peer].find(
            (name) => name !== nodeName && dispatch?.hosts[name ?? ''] !== undefined,
          ),
        },
      ];
    };
    return await Promise.all(own.map((vm) => sight(vm, settings.vms[vm.uuid] as ReplicaWish)));
  }

  /** Finds the VMs that their peers could not run. No round waits for that. */
  async #judgePeers(): Promise<void> {
    const { host } = this.#parts.platform;
    const assigned = this.#parts.assigned();
    const isNew = [...assigned].join() !== this.#judged;
    if (host.clock.elapsed() - this.#askedAt < (isNew ? minuteMs : askPeersEveryMs)) return;
    [this.#askedAt, this.#judged] = [host.clock.elapsed(), [...assigned].join()];
    const view = await viewOfPeers(host);
    const planned = plannedHosts(view, assigned);
    for (const [uuid, sender] of this.#vms) {
      const peer = view.surveys.find((each) => each.host === sender.status.peer);
      sender.isPeerUnfit =
        peer !== undefined &&
        (planned.get(uuid) === null ||
          peer.trials?.find((trial) => trial.uuid === uuid)?.failure !== undefined);
    }
  }

  /** Goes on from what an earlier sender has shown. */
  async #add({ uuid, name }: VmRecord): Promise<VmSender> {
    const { host } = this.#parts.platform;
    const { peer } = (await replicaSources.read(host, uuid)) ?? {};
    const { at } = (await readSending(host)).find((each) => each.uuid === uuid && each.peer === peer) ?? {};
    const sender = new VmSender(this.#parts, { uuid, name, peer, at, sent: 0 });
    this.#vms.set(uuid, sender);
    return sender;
  }
}

function whyNotNow(
  { spec, state, pause: paused, unreadable }: VmRecord,
  run: string | undefined,
): ErrorInfo | undefined {
  if (unreadable !== undefined) return { kind: 'storage', message: unreadable };
  if (disksFromPoints(spec.disks).length > 0)
    return { kind: 'busy', message: 'It still runs from its restore point.' };
  return paused?.reason === 'busy' || isOff(state) !== (run === undefined)
    ? { kind: 'busy', message: 'It is being started, stopped or saved.' }
    : undefined;
}
