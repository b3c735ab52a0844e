import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { HostConfig } from '../../../../../contract/host-api/manifest.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import { attribute, child, children, parseXml } from '../../../../../util/xml.ts';
import type { Clock } from '../../../../ports/clock.ts';
import type { MigrationOptions } from '../../../../ports/hypervisor.ts';
import type { Runner, RunResult } from '../../../../ports/runner.ts';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { mkdir } from '../../../../util/files.ts';
import { endBackupJob } from '../backupJob.ts';
import { withCopyMark } from '../definitions/copyMark.ts';
import { endPulls } from '../pull.ts';
import type { Virsh } from '../virsh.ts';
import { withFiles } from '../virshDocuments.ts';
import { withFlatBelow } from './flatBelow.ts';
import { parseJobInfo } from './jobInfo.ts';
import { isUnsafeForStorage, migrationFailure } from './migrationFailure.ts';
import { followMigration } from './migrationProgress.ts';
import { dispatchSshConfig, migrateArguments, type Reach } from './migrationRoute.ts';

/**
 * Longer than any migration: each one completes, is cancelled, or is aborted when no more data is
 * transferred.
 */
const migrationTimeoutMs = 24 * 3600_000;

export interface MigrationDeps {
  runner: Runner;
  virsh: Virsh;
  config: () => Promise<HostConfig | undefined>;
  clock: Clock;
  /** Folder for the configuration of `dispatch-ssh`. */
  runFolder: string;
  reach: Reach;
}

/**
 * Live migration by libvirt with `virsh` as its client ("direct"): `resources/host/bin/dispatch-ssh` makes
 * the SSH connection to the other libvirt, and QEMU sends the guest's memory to the other QEMU over the first
 * heartbeat network that answers.
 */
export class Migration {
  readonly #deps: MigrationDeps;

  constructor(deps: MigrationDeps) {
    this.#deps = deps;
  }

  async migrate(uuid: string, target: string, options: MigrationOptions = {}): Promise<void> {
    const { virsh } = this.#deps;
    const vm = vmUuidSchema.parse(uuid);
    options.signal?.throwIfAborted();
    const { address, port } = await this.#prepareRoute(target);
    await this.#mustBeIdle(vm);
    if (options.overlays !== undefined)
      return await this.#withOverlays(
        vm,
        target,
        migrateArguments(vm, target, { address, port, unsafe: false }),
        options.overlays,
        options,
      );
    const argv = (unsafe: boolean): string[] =>
      virsh.argv(migrateArguments(vm, target, { address, port, unsafe }));
    let result = await this.#run(argv(false), vm, options);
    // libvirt only checks the type of the file system. `--unsafe` would also skip its check of the disk cache
    // mode, so we check that ourselves.
    if (isUnsafeForStorage(result) && options.sharedDisks === true && (await this.#cachesAreSafe(vm))) {
      result = await this.#run(argv(true), vm, options);
    }
    if (result.code === 0) return;
    if (options.signal?.aborted === true) throw cancelled(target);
    throw migrationFailure(target, result);
  }

  async #withOverlays(
    vm: string,
    target: string,
    usual: readonly string[],
    { mark, disks }: NonNullable<MigrationOptions['overlays']>,
    options: MigrationOptions,
  ): Promise<void> {
    const { virsh } = this.#deps;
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
    const result = await withFiles(
      [await marked(), await marked('--inactive')],
      ([live = '', defined = '']) =>
        this.#run(
          virsh.argv([...usual, ...storage, '--xml', live, '--persistent-xml', defined]),
          vm,
          options,
        ),
    );
    if (result.code !== 0)
      throw options.signal?.aborted === true ? cancelled(target) : migrationFailure(target, result);
  }

  async #run(argv: readonly string[], uuid: string, options: MigrationOptions): Promise<RunResult> {
    const { runner, virsh, clock } = this.#deps;
    // Not the caller's signal: killing virsh while the VM is being handed over would leave it paused.
    const kill = new AbortController();
    const migration = runner.run(argv, { timeoutMs: migrationTimeoutMs, signal: kill.signal });
    const { stalled } = await followMigration(migration, {
      clock,
      jobInfo: async () => parseJobInfo(await virsh.run(['domjobinfo', uuid, '--rawstats'])),
      abort: async () => {
        await runner.run(virsh.argv(['domjobabort', uuid]), { timeoutMs: 10_000 });
      },
      kill: () => kill.abort(),
      ...options,
    });
    try {
      const result = await migration;
      if (stalled && result.code !== 0) throw nothingGoesThrough();
      return result;
    } catch (error) {
      if (kill.signal.aborted && options.signal?.aborted !== true) throw nothingGoesThrough();
      throw error;
    }
  }

  /** `address`: where the memory is sent. */
  async #prepareRoute(target: string): Promise<{ address: string; port: number }> {
    const { config, runFolder, reach } = this.#deps;
    const dispatch = (await config())?.dispatch;
    const addresses = dispatch?.hosts[target];
    if (dispatch === undefined || addresses === undefined) throw notKnown(target);
    for (const address of addresses) {
      if (!(await reach(address, dispatch.port))) continue;
      await mkdir(runFolder, { recursive: true, mode: 0o755 });
      const path = join(runFolder, 'dispatch-ssh.conf');
      // Concurrent migrations write the same text, except for an address that has failed in between.
      const text = dispatchSshConfig(dispatch, { [target]: address });
      await writeAtomically(path, text);
      return { address, port: dispatch.port };
    }
    throw notReached(target, addresses);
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
