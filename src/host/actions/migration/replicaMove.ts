import { disksFromPoints } from '../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../contract/errors.ts';
import {
  type DispatchCallParams,
  type DispatchCallResult,
} from '../../../contract/host-api/dispatchProtocol.ts';
import { pause } from '../../../util/time.ts';
import { dayMs, minuteMs } from '../../../util/units.ts';
import { resumeOnKvm } from '../../copies/gate.ts';
import { withOrder } from '../../copies/order.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { type MigrationOptions, type VmRecord } from '../../ports/hypervisor.ts';
import { wantHere } from '../../protection/sync/run-record/wantHere.ts';
import { sync } from '../../protection/sync/sync.ts';
import { openDefinition, signedDefinition } from '../../replicas/definition.ts';
import { localDisksOf, nothingIsShared, overlayOf } from '../../replicas/localDisks.ts';
import { disksInUse, disksLock, goingFirst, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { replicasRunPath } from '../../replicas/loss.ts';
import { type Held, heldReplicas, type LocalDiskFile, replicaSources } from '../../replicas/records.ts';
import { readSending, wishReplicaOn } from '../../replicas/status.ts';
import { copyIdOf, kvmCopyId, type NamedVm } from '../../store/register/entry.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { readIfExists } from '../../util/filesIfThere.ts';

/* Live migration of a VM with local disks, to the host that has its replica. Whatever is cut off, the upkeep of replicas settles. */

const answering = { timeoutMs: 10_000 };
const failingMs = 90_000;

/** Resolves once `to` has a replica that is up to date. */
async function untilReplicaOn(
  host: Host,
  { uuid }: NamedVm,
  to: string,
  { signal, onProgress }: MigrationOptions,
): Promise<void> {
  for (let wellAt = host.clock.elapsed(); ; await host.clock.sleep(1000, signal)) {
    await wishReplicaOn(host, uuid, to);
    const sent = (await readSending(host)).find((each) => each.uuid === uuid);
    // A move would put overlays on these disks, and send what failing storage returns.
    if (sent?.diskFault !== undefined) throw new MinimeError({ ...sent.diskFault, kind: 'conflict' });
    if (sent?.peer === to && sent.lossS !== undefined && sent.copying === undefined) return;
    if (sent !== undefined && (sent.error?.kind ?? 'busy') === 'busy') wellAt = host.clock.elapsed();
    if (host.clock.elapsed() - wellAt > failingMs)
      throw new MinimeError(sent?.error ?? { kind: 'conflict', message: 'It is not being replicated.' });
    onProgress?.(Math.floor(100 * (sent?.copying?.share ?? 0)));
  }
}

async function mustHaveNoSnapshots(host: Host, uuid: string): Promise<void> {
  if ((await host.hypervisor.content(uuid)).snapshots?.some(({ kind }) => kind === 'snapshot') === true)
    throw new MinimeError({
      kind: 'conflict',
      message: 'It has snapshots, which a move would leave behind.',
      remedy: 'Delete them first.',
    });
}

/** libvirt would move the definition of a disk that has no replica, and leave its file behind. */
async function mustHaveDisks(host: Host, uuid: string, overlaid: readonly LocalDiskFile[]): Promise<void> {
  const vm = (await host.hypervisor.vms(uuid)).find((each) => each.uuid === uuid);
  if (vm === undefined) return;
  const { disks, obstacle } = localDisksOf(vm.spec, nothingIsShared);
  if (obstacle !== undefined) throw new MinimeError(obstacle);
  const isOverlaid = ({ target, path }: LocalDiskFile): boolean =>
    overlaid.some((disk) => disk.target === target && [disk.path, overlayOf(disk.path)].includes(path));
  if (disks.length !== overlaid.length || !disks.every(isOverlaid))
    throw new MinimeError({
      kind: 'conflict',
      message: 'Its disks were changed during the move.',
      remedy: 'It still runs where it was. Move it again.',
    });
}

/** `migrate`: the ordinary migration, with these further options. */
export async function moveWithReplica(
  host: Host,
  vm: VmRecord,
  to: string,
  options: MigrationOptions & { signal: AbortSignal },
  migrate: (more: MigrationOptions) => Promise<void>,
): Promise<void> {
  const { uuid, name } = vm;
  // It gets no replica until then, and that copy may fail for good.
  if (disksFromPoints(vm.spec.disks).length > 0)
    throw new MinimeError({
      kind: 'busy',
      message: 'It still runs from its restore point.',
      remedy: 'Move it once its disks are copied.',
    });
  await mustHaveNoSnapshots(host, uuid);
  try {
    await untilReplicaOn(host, vm, to, options);
    await goingFirst(host, disksLock(uuid), disksInUse(name), async () => {
      // A first copy may have taken hours, so nothing that was read before it holds.
      await mustHaveNoSnapshots(host, uuid);
      const { pass } = await host.backupWork.do(
        'cover-disks',
        { vm: uuid, peer: to },
        { signal: options.signal },
      );
      const source = await replicaSources.read(host, uuid);
      if (source?.move === undefined) throw replicaInUse();
      const now = (await host.hypervisor.vms(uuid)).find((each) => each.uuid === uuid);
      const receiving = host.peers.call(
        to,
        'replica.receive',
        { uuid, pass, resumes: now?.state !== 'paused' || now.pause?.reason === 'busy' },
        { timeoutMs: dayMs },
      );
      try {
        const move = { ...source.move, mark: await untilPlaced(host, uuid, to, receiving, options.signal) };
        await replicaSources.write(host, { ...source, move });
        await mustHaveDisks(host, uuid, source.disks);
        const disks = source.disks.map((disk) => ({ ...disk, overlay: overlayOf(disk.path) }));
        await migrate({ overlays: { mark: move.mark, disks } });
        void host.peers.call(to, 'replica.migrated', { uuid, pass }, answering).catch(() => undefined);
        const definition = await signedDefinition(host, vm, {
          ...(await host.hypervisor.content(uuid)),
          xml: move.xml,
        });
        await replicaSources.write(host, { ...source, move: { ...move, definition } });
      } finally {
        await host.peers.call(to, 'replica.migrated', { uuid, pass }, answering).catch(() => undefined);
        await pause(host.clock, minuteMs, {
          woken: receiving.then(
            () => undefined,
            () => undefined,
          ),
        });
      }
    });
  } finally {
    await wishReplicaOn(host, uuid, undefined);
  }
}

/** Resolves with the mark of the new copy. */
async function untilPlaced(
  host: Host,
  uuid: string,
  to: string,
  receiving: Promise<unknown>,
  signal: AbortSignal,
): Promise<string> {
  for (;;) {
    await Promise.race([receiving, host.clock.sleep(200, signal)]);
    const { mark } = await host.peers.call(to, 'replica.placed', { uuid }, answering);
    if (mark !== undefined) return mark;
  }
}

export async function placedMark(host: Host, uuid: string): Promise<DispatchCallResult<'replica.placed'>> {
  const { taken } = (await heldReplicas.read(host, uuid)) ?? {};
  return { mark: taken?.isPlaced === true ? taken.mark : undefined };
}

const endPath = (host: Host, uuid: string): string => replicasRunPath(host, `${uuid}.migrated`);

export async function noteMigrated(
  host: Host,
  from: string,
  { uuid, pass }: DispatchCallParams<'replica.migrated'>,
): Promise<void> {
  if ((await heldReplicas.read(host, uuid))?.from === from) await writeUntilReboot(endPath(host, uuid), pass);
}

/**
 * The new host's part. The VM arrives paused, and writes only once it is recorded that this copy is the VM.
 */
export function receiveWithReplica(
  host: Host,
  from: string,
  { uuid, pass, resumes }: DispatchCallParams<'replica.receive'>,
): Promise<void> {
  return goingFirst(host, replicaLock(uuid), replicaInUse(), async () => {
    const held = await heldReplicas.read(host, uuid);
    if (held?.from !== from || held.pass !== pass) throw replicaInUse();
    const [self, definition] = await Promise.all([
      nodeNameOf(host),
      openDefinition(host, uuid, held.definition),
    ]);
    await withOrder(host, held, 'move', async ({ mark, switchTo }) => {
      const make = async (): Promise<void> => {
        await host.backupWork.do('place-replica', { vm: uuid, mark, isMove: true, resumes });
        await untilArrived(host, held, mark);
      };
      await switchTo({
        to: { id: kvmCopyId(mark), host: self },
        overwrites: copyIdOf(definition.content),
        lostS: 0,
        toStart: true,
        make,
      });
      if (resumes) await resumeOnKvm(host, uuid);
      await wantHere(host, { ...definition, autostart: false });
      await sync(host);
    });
  });
}

async function untilArrived(host: Host, { uuid, name, from, pass }: Held, mark: string): Promise<void> {
  const { clock, hypervisor, peers } = host;
  for (let look = 1; (await readIfExists(endPath(host, uuid))) !== pass; look++) {
    await clock.sleep(50);
    if (
      look % 60 === 0 &&
      !(await peers.call(from, 'vm.leaving', { uuid }, answering).then(
        ({ leaving }) => leaving,
        () => false,
      ))
    )
      break;
  }
  await rm(endPath(host, uuid), { force: true });
  // libvirt completes or ends a migration whose sender has fallen silent.
  for (; ; await clock.sleep(200)) {
    const vm = (await hypervisor.vms(uuid)).find((each) => each.uuid === uuid);
    if (vm?.incoming === true) continue;
    if (vm?.spec.copyMark === mark) return;
    throw new MinimeError({ kind: 'cancelled', message: `${name} has not arrived.` });
  }
}
