import pMap from 'p-map';
import type {
  BackupWorkName,
  BackupWorkParams,
  BackupWorkResult,
  PointView,
  WorkProgress,
} from '../../../contract/backups/backupWork.ts';
import type { InPoint } from '../../../contract/backups/pointFiles.ts';
import { replicaWork } from '../../../contract/backups/replicaWork.ts';
import { machineOf } from '../../../contract/backups/repositoryPlace.ts';
import type { RestoreTarget } from '../../../contract/backups/restoreTarget.ts';
import { replacesVm } from '../../../contract/backups/restoreTarget.ts';
import { timeOf } from '../../../contract/backups/retention.ts';
import { isVaultPlace, vaultNameOf } from '../../../contract/backups/vault.ts';
import { limits } from '../../../contract/limits.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { aborted } from '../../../util/time.ts';
import { probe } from '../../cluster/vmware-access/probe/probe.ts';
import { seenGeneration } from '../../copies/order.ts';
import { importVm } from '../import/importVm.ts';
import { Gaps } from '../restore/gaps.ts';
import { testBoot } from '../restore/kvm/boot/testBoot.ts';
import { finishRestore } from '../restore/kvm/finishRestore.ts';
import { needsOf } from '../restore/kvm/pointContent.ts';
import { restore } from '../restore/kvm/restore.ts';
import { trialStart } from '../restore/kvm/trialStart.ts';
import { isOfVmware } from '../restore/kvm/vmwareContent.ts';
import { notStarted, startIfAccepted } from '../restore/kvm/whileOff.ts';
import { restoreToVmware } from '../restore/vmware/restoreToVmware.ts';
import { waitingForStores } from '../restore/waitForStore.ts';
import { backUp } from '../run/backUp.ts';
import { compareVmware } from '../run/compareVmware.ts';
import { copyLatest } from '../run/copyPoint.ts';
import { leaveQueue } from '../run/inTurn.ts';
import { mergerOf, mergeWaits } from '../run/merger.ts';
import { mustNotDelayFailover } from '../sources/guards.ts';
import { mediaAmong } from '../sources/libvirt/media/keptMedia.ts';
import { allPoints, findSource, missing, storedInVault } from '../targets/findPoints.ts';
import { onSameDisk, storageOfRepository } from '../targets/onSameDisk.ts';
import { folderHere, openRepository } from '../targets/openRepository.ts';
import { publicKeysOf } from '../targets/remote/sshKey.ts';
import { makeRepository, placeOf } from '../targets/repository/folder/place.ts';
import { changesIn } from '../targets/repository/images/changes.ts';
import type { Source } from '../targets/repository/images/readChecked.ts';
import { signingKeys } from '../targets/repository/key.ts';
import { readBoot, readScreen } from '../targets/repository/points/bootNotes.ts';
import { isDeleted, type Point, restorable, storedDisk } from '../targets/repository/points/points.ts';
import { foreignVms, trustAll } from '../targets/repository/points/trust.ts';
import { deletePoint, endUsesOf, keep, vmNameOf } from '../targets/repository/prune.ts';
import type { PointUse, Repository } from '../targets/repository/repository.ts';
import { usesIn, writable } from '../targets/repository/repository.ts';
import { timeZonesOf } from '../targets/repository/retention.ts';
import { summaryOf, survey } from '../targets/repository/survey.ts';
import { explainError, isUnwritable, withExplainedErrors } from '../targets/repository/trouble.ts';
import { leastVerified, verify } from '../targets/repository/verify.ts';
import { writeRate } from '../targets/repository/writeRate.ts';
import { vmsBeside } from '../targets/vmsBeside.ts';
import type { Platform } from './platform.ts';
import { mergeOptions, thenPrune } from './thenPrune.ts';

export interface WorkOptions {
  signal: AbortSignal;
  onProgress: (progress: WorkProgress) => void;
}

type Workers = {
  [K in Exclude<BackupWorkName, keyof typeof replicaWork>]: (
    params: BackupWorkParams<K>,
    options: WorkOptions,
  ) => Promise<BackupWorkResult<K>>;
};

/** Short, since a console waits for the answer. */
const trustMs = 10_000;
/** Likewise. The point is gone by then, and the next backup finishes its merge. */
const mergeMs = 30_000;

/** Implements the tasks listed in `contract/backups/backupWork.ts`. */
export function workers(platform: Platform): Workers {
  const { host, images } = platform;
  const openAt = (folder: string): Promise<Repository> => openRepository(platform, folder);
  const allOf = (folder: string, vm: string) => allPoints(platform, folder, vm);
  const sourceOf = (at: InPoint) => findSource(platform, at);
  const optionsOf = (to: Exclude<RestoreTarget, { kind: 'vmware' }>) => ({
    ...(to.kind === 'images'
      ? { format: to.format }
      : {
          format: images.vmFormat,
          places: to.places,
          decrypt: to.decrypt,
          basicHardware: to.basicHardware,
          recreate: to.recreate,
          autostart: to.kind === 'in-place' && to.autostart,
          start: to.start !== 'no',
          instant: to.start === 'at-once' && images.layer !== undefined,
        }),
    disks: to.kind === 'new-vm' ? undefined : to.disks,
    turnOff: true,
  });
  const restoreFrom = async (
    source: Source,
    { to, wasAbsent, generation }: BackupWorkParams<'restore'>,
    onProgress: WorkOptions['onProgress'],
  ): Promise<BackupWorkResult<'restore'>> => {
    const { signal } = source;
    if (to.kind === 'vmware') return await restoreToVmware(host, source, to, { generation, onProgress });
    const {
      vm = source.point.manifest.vm,
      replaced = [],
      ...done
    } = await restore(host, source, to, { ...optionsOf(to), wasAbsent, generation, onProgress });
    const result = { vm, disks: done.disks.map(({ path }) => path), replaced, notes: done.notes };
    if (to.kind === 'images') return { ...result, started: false };
    const isOn = (await host.hypervisor.vms()).some(({ uuid, state }) => uuid === vm.uuid && isActive(state));
    if (!isOn && to.start === 'no') {
      const { obstacles, notes } = await trialStart(host, vm.uuid, signal);
      return {
        ...result,
        started: false,
        notes: [...done.notes, ...notes],
        obstacles: obstacles.length === 0 ? undefined : obstacles,
      };
    }
    if (to.kind === 'new-vm')
      await startIfAccepted(host, vm).catch((error: unknown) =>
        Promise.reject(notStarted(vm.name, replaced, error)),
      );
    return { ...result, started: true };
  };
  const vaults = () => import('./vaultWork.ts');

  return {
    'set-vault': async (wanted, { signal }) => (await vaults()).setVaultSettings(platform, wanted, signal),
    'tend-vault': async (params, { signal }) => (await vaults()).tendVault(platform, params, signal),
    'copy-to-vault': async (params, options) =>
      (await import('../run/copyToVault.ts')).copyToVault(platform, params, options),

    look: async ({ folder, make, onSystemDisk }) => {
      // A repository on another machine is created when that machine is set up, and one on a disk of the cluster
      // by the host that holds the disk.
      const here = await folderHere(host, folder);
      const place =
        here === undefined
          ? undefined
          : await (make ? makeRepository(images, here, onSystemDisk) : placeOf(images, here));
      if (place !== undefined && place.holds !== 'repository') return place;
      const repository = await openAt(folder);
      const found = place ?? {
        holds: 'repository' as const,
        id: repository.id,
        onSystemDisk: false,
        ...(await repository.room()),
      };
      return {
        ...found,
        foreignVms: await foreignVms(repository, await signingKeys(host)),
        // Less room than a test needs is no reason to refuse it.
        rate: await writeRate(repository).catch((error: unknown) =>
          isUnwritable(error) ? undefined : Promise.reject(explainError(error, repository)),
        ),
        besideVms: here === undefined ? undefined : await vmsBeside(platform, here),
        sameDisk: here === undefined ? undefined : await onSameDisk(platform, here),
      };
    },
    trust: async ({ folder, after }) => {
      const repository = await openAt(folder);
      const end = host.clock.elapsed() + trustMs;
      const shouldContinue = (): boolean => host.clock.elapsed() < end;
      const keys = await signingKeys(host);
      return await withExplainedErrors(
        repository,
        async () => await trustAll(repository, keys, { after, shouldContinue }),
      );
    },
    'ssh-key': async ({ folder }) => publicKeysOf((await signingKeys(host))[0], machineOf(folder)),
    survey: async ({ folder, recent }) =>
      isVaultPlace(folder)
        ? (await vaults()).surveyVault(platform, vaultNameOf(folder), recent)
        : {
            ...(await survey(await openAt(folder), await signingKeys(host), recent)),
            ...(await storageOfRepository(platform, folder)),
          },
    queue: async ({ folder, vm }) => await (await openAt(folder)).takeTurn(vm),
    'leave-queue': async ({ folder, vm }) => {
      await leaveQueue(host, await openAt(folder), vm);
      return {};
    },
    'back-up': async ({ folder, vm, atOnce: maxConcurrent, retention, prunesOthers, ...job }, options) => {
      const making = backUp(platform, vm, {
        ...job,
        repository: folder,
        retention,
        maxConcurrent,
        ...options,
      });
      const [{ point, read, checked }, pruned] = await thenPrune(platform, making, {
        folder,
        vm,
        retention,
        prunesOthers,
        merging: mergeOptions(options),
      });
      return { point: summaryOf(point), read, checked, warnings: point.manifest.warnings, ...pruned };
    },
    copy: async (
      { folder: from, vm, toFolder: to, limit, atOnce: maxConcurrent, retention, prunesOthers, compress },
      options,
    ) => {
      const copying = copyLatest(platform, vm, {
        from,
        to,
        limit,
        retention,
        maxConcurrent,
        compress,
        ...options,
      });
      const [{ point, read, made }, pruned] = await thenPrune(platform, copying, {
        folder: to,
        vm,
        retention,
        prunesOthers,
        merging: mergeOptions(options),
      });
      const warnings = made ? point.manifest.warnings : undefined;
      return { point: summaryOf(point), read, made, warnings, ...pruned };
    },
    'clone-ahead': async ({ folder, vm }, { signal }) => {
      await mustNotDelayFailover(host);
      const { repository, good } = await allOf(folder, vm);
      const last = good
        .slice(-1)
        .flatMap((point) => point.manifest.disks.map((disk) => storedDisk(good, point, disk)));
      // A clone that is cut off never gets its name.
      await Promise.race([
        withExplainedErrors(repository, () => writable(repository).cloneAhead(last)),
        aborted(signal),
      ]);
      signal.throwIfAborted();
      return {};
    },
    points: async ({ folder, vm }) => {
      const { repository, ...all } = await allOf(folder, vm);
      const { good, bad } = restorable(all);
      const uses = await usesIn(repository);
      const last = good.at(-1);
      return {
        ...(last === undefined ? {} : { name: last.manifest.vm.name }),
        points: await pMap(good, (point) => viewOf(point, uses), { concurrency: limits.pointsAtOnce.value }),
        download: await storedInVault(repository),
        damaged: bad.map(({ name, problem }) => ({ name, at: timeOf(name), problem })),
      };
    },
    changes: async ({ folder, vm, ...part }) => {
      const { repository, good } = await allOf(folder, vm);
      return {
        points: await withExplainedErrors(repository, () => changesIn(writable(repository), good, part)),
      };
    },
    verify: async ({ folder, vm, point, andOldest = false }, options) => {
      if (andOldest && isVaultPlace(folder))
        return await (await vaults()).sampleVault(platform, vaultNameOf(folder), vm, options);
      const points = await allOf(folder, vm);
      const oldest = andOldest ? leastVerified(points, point) : undefined;
      const isWanted = (name: string): boolean => point === undefined || name === point || name === oldest;
      const verdicts = await verify(host.clock, points, isWanted, options);
      if (verdicts.length === 0) throw missing(point ?? '', undefined);
      const problems = verdicts.flatMap(({ name, problems: found }) =>
        found.map((problem) => ({ point: name, problem })),
      );
      return { points: verdicts.length, problems };
    },
    'test-boot': async (at, { signal, onProgress }) => {
      const onShare = (share: number): void => onProgress({ share, read: 0 });
      return await testBoot(platform, await sourceOf(at), { signal, onProgress: onShare });
    },
    screen: async (at) => {
      const { point } = await sourceOf(at);
      return {
        png: (await withExplainedErrors(point.repository, () => readScreen(point))).toString('base64'),
      };
    },
    restore: async (params, { signal, onProgress }) => {
      let last: WorkProgress = { share: 0, read: 0 };
      const onWait = (waitsFor: string): void => onProgress({ ...last, waitsFor });
      const patient = waitingForStores(platform, { signal, isWanted: () => true, onWait });
      const pastDamage = params.to.pastDamage === true ? new Gaps() : undefined;
      const source = { ...(await findSource(patient, params)), signal, pastDamage };
      const restored = await restoreFrom(source, params, (progress) => {
        last = progress;
        onProgress(progress);
      });
      return { ...restored, gaps: pastDamage?.found() };
    },
    'preview-restore': async ({ to, ofMove, ...at }, options) => {
      const pastDamage = to.pastDamage === true ? new Gaps() : undefined;
      const source = { ...(await sourceOf(at)), signal: options.signal, pastDamage };
      const generation =
        replacesVm(to) && ofMove !== true ? await seenGeneration(host, source.point.manifest.vm) : undefined;
      const planned = await (to.kind === 'vmware'
        ? restoreToVmware(host, source, to, { ...options, preview: true })
        : restore(host, source, to, { ...optionsOf(to), ...options, preview: true, ofMove }));
      return {
        notes: planned.notes ?? [],
        generation,
        lacking: 'lacking' in planned ? planned.lacking : undefined,
      };
    },
    import: ({ newUuid, ...wanted }, options) => importVm(platform, wanted, { ...options, newUuid }),
    'preview-import': (wanted, options) => importVm(platform, wanted, { ...options, preview: true }),
    'finish-restore': ({ folder: repository, vm }, options) =>
      finishRestore(platform, { repository, vm }, options),
    'end-uses': async ({ folder, vms, searched }) => {
      const repository = await openAt(folder);
      await withExplainedErrors(repository, () => endUsesOf(repository, vms, searched));
      return {};
    },
    'compare-vmware': async (at, { signal, onProgress }) => ({
      different: await compareVmware(host, { ...(await sourceOf(at)), signal }, at, onProgress),
    }),
    'probe-vmware': ({ host: name, ...wanted }, { signal }) => probe(host, name, { ...wanted, signal }),
    keep: async (params) => {
      const { point } = await sourceOf(params);
      await withExplainedErrors(point.repository, () => keep(point, params.keep));
      return {};
    },
    delete: async ({ folder, vm, point }) => {
      const { repository, ...points } = await allOf(folder, vm);
      const at = { uuid: vm, name: point };
      const signal = AbortSignal.timeout(mergeMs);
      const merger = mergerOf(host, writable(repository), { signal, onProgress: () => undefined });
      try {
        await withExplainedErrors(repository, () => deletePoint(writable(repository), points, at, merger));
      } catch (error) {
        if (!signal.aborted) throw error;
        if (!(await isDeleted(repository, at))) throw mergeWaits(point);
      }
      return { name: vmNameOf(points) };
    },
  };
}

async function viewOf(point: Point, uses: readonly PointUse[]): Promise<PointView> {
  const { manifest, kept, folder, verified } = point;
  const media = mediaAmong(manifest.files);
  const [boot, needs] = await Promise.all([readBoot(point), needsOf(point)]);
  return {
    ...summaryOf(point),
    host: manifest.host,
    timeZones: timeZonesOf(manifest),
    whyCrash: manifest.whyCrash,
    warnings: manifest.warnings,
    media: media.length === 0 ? undefined : media,
    ofVmware: isOfVmware(point) || undefined,
    kept,
    needs,
    usedBy: uses.filter((use) => use.point === folder).map(({ user }) => user.name),
    verified,
    boot,
    disks: manifest.disks.map(({ target, size, stored, read, changed, encrypted, via }) => ({
      encrypted,
      via,
      target,
      size,
      stored,
      changed,
      ...(read.what === 'all' ? { readAll: read.why ?? 'its changes are not known' } : {}),
    })),
  };
}
