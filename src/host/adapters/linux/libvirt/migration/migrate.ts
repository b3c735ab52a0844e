import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { HostConfig } from '../../../../../contract/host-api/manifest.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import { dayMs } from '../../../../../util/units.ts';
import { attribute, child, children, parseXml } from '../../../../../util/xml.ts';
import type { Clock } from '../../../../ports/clock.ts';
import { type MigrationOptions, NotConverging } from '../../../../ports/hypervisor.ts';
import type { Runner, RunResult } from '../../../../ports/runner.ts';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { mkdir } from '../../../../util/files.ts';
import type { Network } from '../../bulk/network.ts';
import { bulkRoutes } from '../../bulk/rule.ts';
import { Transfer } from '../../bulk/transfer.ts';
import { endBackupJob } from '../backupJob.ts';
import { withCopyMark } from '../definitions/copyMark.ts';
import { endPulls } from '../pull.ts';
import type { Virsh } from '../virsh.ts';
import { withFiles } from '../virshDocuments.ts';
import { withFlatBelow } from './flatBelow.ts';
import { parseJobInfo } from './jobInfo.ts';
import { isUnsafeForStorage, migrationFailure } from './migrationFailure.ts';
import { followMigration } from './migrationProgress.ts';
import { dispatchSshConfig, migrateArguments, type Reach, routeThatWorks } from './migrationRoute.ts';
import { Tuning } from './tuning.ts';

/** About the longest that a timer can wait. `followMigration` ends a migration that makes no progress. */
const migrationTimeoutMs = 24 * dayMs;

export interface MigrationDeps {
  runner: Runner;
  virsh: Virsh;
  config: () => Promise<HostConfig | undefined>;
  clock: Clock;
  /** Folder for the configuration of `dispatch-ssh`. */
  runFolder: string;
  reach: Reach;
  network: Network;
}

/** One VM on its way. `address`: where its memory is sent. */
interface Trip {
  vm: string;
  target: string;
  address: string;
  port: number;
  tuning: Tuning;
}

/**
 * Live migration by libvirt with `virsh` as its client ("direct"): `resources/host/bin/dispatch-ssh` makes
 * the SSH connection to the other libvirt, and QEMU sends the guest's memory to the other QEMU under the rule
 * for bulk traffic.
 */
export class Migration {
  readonly #deps: MigrationDeps;
  /** The last address of each target. Migrations to several hosts at once share one configuration of SSH. */
  readonly #chosen: Record<string, string> = {};

  constructor(deps: MigrationDeps) {
    this.#deps = deps;
  }

  async migrate(uuid: string, target: string, options: MigrationOptions = {}): Promise<void> {
    const { virsh } = this.#deps;
    const vm = vmUuidSchema.parse(uuid);
    options.signal?.throwIfAborted();
    const { address, port } = await this.#prepareRoute(target);
    await this.#mustBeIdle(vm);
    const transfer = new Transfer(this.#deps, address);
    const trip = { vm, target, address, port, tuning: await Tuning.read(virsh, vm, transfer) };
    try {
      const { overlays } = options;
      const result = await (overlays === undefined
        ? this.#withSharedDisks(trip, options)
        : this.#withOverlays(trip, overlays, options));
      if (result.code !== 0)
        throw options.signal?.aborted === true ? cancelled(target) : migrationFailure(target, result);
    } catch (error) {
      await trip.tuning.undo();
      throw error;
    } finally {
      await transfer.end();
    }
  }

  async #withSharedDisks(trip: Trip, options: MigrationOptions): Promise<RunResult> {
    const { vm, target, address, port } = trip;
    const run = (unsafe: boolean): Promise<RunResult> =>
      this.#run(trip, migrateArguments(vm, target, { address, port, unsafe }), options);
    const result = await run(false);
    // libvirt only checks the type of the file system. `--unsafe` would also skip its check of the disk cache
    // mode, so we check that ourselves.
    const isSafe =
      isUnsafeForStorage(result) && options.sharedDisks === true && (await this.#cachesAreSafe(vm));
    return isSafe ? await run(true) : result;
  }

  async #withOverlays(
    trip: Trip,
    { mark, disks }: NonNullable<MigrationOptions['overlays']>,
    options: MigrationOptions,
  ): Promise<RunResult> {
    const { virsh } = this.#deps;
    const { vm, target, address, port } = trip;
    const usual = migrateArguments(vm, target, { address, port, unsafe: false });
    const marked = async (...more: string[]): Promise<string> =>
      withCopyMark(
        withFlatBelow(await virsh.run(['dumpxml', vm, '--migratable', '--security-info', ...more]), disks),
        mark,
      );
    const storage = [
      '--suspend',
      '--copy-storage-inc',
      '--copy-storage-synchronous-writes',
      '--migrate-disks',
      disks.map((disk) => disk.target).join(),
    ];
    return await withFiles([await marked(), await marked('--inactive')], ([live = '', defined = '']) =>
      this.#run(trip, [...usual, ...storage, '--xml', live, '--persistent-xml', defined], options),
    );
  }

  async #run({ vm, tuning }: Trip, args: readonly string[], options: MigrationOptions): Promise<RunResult> {
    const { runner, virsh, clock } = this.#deps;
    const argv = virsh.argv([...args, ...(await tuning.firstArguments(options.overlays?.disks.length ?? 0))]);
    // Not the caller's signal: killing virsh while the VM is being handed over would leave it paused.
    const kill = new AbortController();
    const migration = runner.run(argv, { timeoutMs: migrationTimeoutMs, signal: kill.signal });
    const givenUp = await followMigration(migration, {
      clock,
      jobInfo: async () => parseJobInfo(await virsh.run(['domjobinfo', vm, '--rawstats'])),
      tuning,
      abort: async () => {
        await runner.run(virsh.argv(['domjobabort', vm]), { timeoutMs: 10_000 });
      },
      kill: () => kill.abort(),
      ...options,
    });
    try {
      const result = await migration;
      if (givenUp === undefined || result.code === 0) return result;
      throw givenUp.why === 'stalled' ? nothingGoesThrough() : tooBusy(givenUp.passes, tuning.isLimited);
    } catch (error) {
      if (kill.signal.aborted && options.signal?.aborted !== true) throw nothingGoesThrough();
      throw error;
    }
  }

  async #prepareRoute(target: string): Promise<{ address: string; port: number }> {
    const { runFolder, reach } = this.#deps;
    const config = await this.#deps.config();
    const routes = bulkRoutes(config, target);
    if (config?.dispatch === undefined || routes.length === 0) throw notKnown(target);
    const route = await routeThatWorks(routes, reach);
    if (route === undefined)
      throw notReached(
        target,
        routes.map(({ address }) => address),
      );
    this.#chosen[target] = route.address;
    await mkdir(runFolder, { recursive: true, mode: 0o755 });
    await writeAtomically(
      join(runFolder, 'dispatch-ssh.conf'),
      dispatchSshConfig(config.dispatch, this.#chosen),
    );
    return route;
  }

  async #mustBeIdle(uuid: string): Promise<void> {
    const { virsh, clock } = this.#deps;
    // The host that receives the VM continues these jobs.
    await endPulls(virsh, uuid);
    const { job } = parseJobInfo(await virsh.run(['domjobinfo', uuid, '--rawstats']));
    if (job === 'none') return;
    // A backup can be repeated, but this host may have to go down.
    if (job === 'backup') return await endBackupJob(virsh, clock, uuid);
    throw new MinimeError({
      kind: 'busy',
      message:
        job === 'migration-out'
          ? 'It is being moved already.'
          : 'libvirt is busy with the VM (a snapshot, say).',
      remedy: 'It can be moved when that has ended.',
    });
  }

  /** Since 4.0 QEMU drops the host's cached data of a disk when it takes the disk over. */
  async #cachesAreSafe(uuid: string): Promise<boolean> {
    const { virsh } = this.#deps;
    const major = /^Running hypervisor: QEMU (\d+)\./m.exec(await virsh.run(['version']))?.[1];
    if (major !== undefined && Number(major) >= 4) return true;
    return cachesAreOff(await virsh.run(['dumpxml', uuid]));
  }
}

export function cachesAreOff(xml: string): boolean {
  const disks = children(child(parseXml(xml, 'domain'), 'devices'), 'disk');
  return disks
    .filter((disk) => child(disk, 'readonly') === undefined && child(disk, 'source') !== undefined)
    .every((disk) => ['none', 'directsync'].includes(attribute(child(disk, 'driver'), 'cache')));
}

const cancelled = (target: string): MinimeError =>
  new MinimeError({ kind: 'cancelled', message: `The move to ${target} was cancelled.` });

const nothingGoesThrough = (): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: 'No more data reached the other host.',
    remedy: 'Check the heartbeat network between the two hosts, and libvirt on both.',
  });

const tooBusy = (passes: number, isLimited: boolean): MinimeError =>
  new NotConverging({
    kind: 'tool-failed',
    message: `It changes its memory faster than the network carries it, so its migration was given up after ${passes} passes. It runs at full speed again.`,
    remedy: `Migrate it when it is less busy, or shut it down.${
      isLimited
        ? " The migration was limited to protect the cluster's heartbeat: add or repair a second heartbeat link, on a network card of its own."
        : ''
    }`,
  });

const notKnown = (target: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `This host does not know how to reach ${target}.`,
    cause: 'The cluster was deployed by an older Minime, or it has no host of that name.',
    remedy: 'Update the host program of all hosts from the console.',
  });

const notReached = (target: string, addresses: readonly string[]): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: `${target} does not answer.`,
    cause: `Nothing answers at ${addresses.join(', ')}.`,
    remedy: `Look at systemctl status minime-dispatch on ${target}, and at the heartbeat networks.`,
  });
