import { createHash } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { hostPaths } from '../../../../../contract/hostPaths.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import type { SnapshotChange, VmSnapshot } from '../../../../../contract/vm/vmSnapshot.ts';
import { child, parseXml, text } from '../../../../../util/xml.ts';
import { systemClock } from '../../../../ports/clock.ts';
import type { RefusedSnapshot, Snapshot, VmSnapshots } from '../../../../ports/hypervisor.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { mkdir, rename, rm, stat } from '../../../../util/files.ts';
import { namesIn, readIfExists } from '../../../../util/filesIfThere.ts';
import { toolFailed } from '../../runner/childRunner.ts';
import { endBackupJob } from '../backupJob.ts';
import { reasonOf } from '../failures.ts';
import { libvirtPaths } from '../paths.ts';
import type { Virsh } from '../virsh.ts';
import { changeSnapshots } from './changeSnapshots.ts';

export interface SnapshotFolders {
  /** libvirt's own folder. Contains one folder per kind, which contains one per VM, named after the VM. */
  libvirt: string;
  /** For what libvirt does not know. Contains one folder per VM, named after its uuid. */
  kept: string;
}

const defaultFolders: SnapshotFolders = {
  libvirt: libvirtPaths.state,
  kept: join(hostPaths.state, 'snapshots'),
};

const kinds = ['snapshot', 'checkpoint'] as const;

/**
 * Marks a kept file that libvirt refused on this host. The snapshot still moves with the VM to the next host.
 */
const refusedEnding = '.refused';

/** libvirt is busy with the VM, for example with a backup. */
const isBusy = (stderr: string): boolean => stderr.includes('cannot acquire state change lock');
/** libvirt itself waits 30 s for another job of the VM before it says so. */
const busyAfterMs = 45_000;

/** The checkpoints of a replica last only for a pass. */
const isLasting = ({ kind, xml }: Snapshot): boolean =>
  kind !== 'checkpoint' || !xml.includes('<name>minime-replica');

/**
 * Snapshots and backup checkpoints. Their data is in the VM's disks, but libvirt keeps their descriptions in
 * its own files, which do not move with the VM. libvirt accepts checkpoints only while the VM is running, and
 * refuses to live-migrate a VM with snapshots. So we keep descriptions that libvirt cannot have at the moment
 * in our own folder, and treat them the same.
 */
export class Snapshots implements VmSnapshots {
  readonly #runner: Runner;
  readonly #virsh: Virsh;
  readonly #folders: SnapshotFolders;
  readonly #readWithCheckpoints = new Set<string>();

  constructor(runner: Runner, virsh: Virsh, folders: SnapshotFolders = defaultFolders) {
    this.#runner = runner;
    this.#virsh = virsh;
    this.#folders = folders;
  }

  /** All snapshots and checkpoints of a VM, whether libvirt knows them or not. */
  async read({ uuid, name }: { uuid: string; name: string }): Promise<Snapshot[]> {
    const own = kinds.map((kind) => snapshotsIn(join(this.#folders.libvirt, kind, name), kind));
    const all = (await Promise.all([...own, snapshotsIn(this.#keptOf(uuid))])).flat().filter(isLasting);
    if (all.some(({ kind }) => kind === 'checkpoint')) this.#readWithCheckpoints.add(name);
    return all.map(({ kind, xml }) => ({ kind, xml }));
  }

  /** True if this VM has a checkpoint, or if `read` has returned one since the last call. */
  async hadCheckpoints(name: string): Promise<boolean> {
    const now = await snapshotsIn(join(this.#folders.libvirt, 'checkpoint', name), 'checkpoint');
    return this.#readWithCheckpoints.delete(name) || now.some(isLasting);
  }

  /** The names and uuids of VMs that may have some: most VMs have none, and `read` looks in three folders. */
  async owners(): Promise<ReadonlySet<string>> {
    const folders = [...kinds.map((kind) => join(this.#folders.libvirt, kind)), this.#folders.kept];
    // libvirt leaves an empty folder for each VM that was ever backed up or replicated.
    const ownersIn = async (folder: string): Promise<string[]> => {
      const names = await namesIn(folder);
      const files = await Promise.all(
        names.map((name) => readdir(join(folder, name)).catch(() => undefined)),
      );
      return names.filter((_, index) => files[index]?.length !== 0);
    };
    return new Set((await Promise.all(folders.map(ownersIn))).flat());
  }

  async keep(uuid: string, snapshots: readonly Snapshot[]): Promise<void> {
    const folder = this.#keptOf(uuid);
    const wanted = new Set<string>();
    for (const snapshot of snapshots) wanted.add(await add(folder, snapshot));
    for (const name of await namesIn(folder)) {
      if (!wanted.has(name)) await rm(join(folder, name), { force: true });
    }
    if (wanted.size === 0) await rm(folder, { recursive: true, force: true });
  }

  async waiting(): Promise<{ uuid: string; since: number }[]> {
    const found: { uuid: string; since: number }[] = [];
    for (const uuid of await namesIn(this.#folders.kept)) {
      const folder = join(this.#folders.kept, uuid);
      if (!(await namesIn(folder)).some(isWaiting)) continue;
      found.push({ uuid, since: (await stat(folder)).mtimeMs });
    }
    return found;
  }

  async restore(uuid: string): Promise<RefusedSnapshot[]> {
    const refused: RefusedSnapshot[] = [];
    const kept = (await snapshotsIn(this.#keptOf(uuid))).filter(({ path }) => isWaiting(path));
    for (const { path, kind, name, isCurrent } of inOrder(kept.map(describe))) {
      const options = ['--redefine', ...(kind === 'snapshot' && isCurrent ? ['--current'] : [])];
      const argv = this.#virsh.argv([`${kind}-create`, uuid, path, ...options]);
      const result = await this.#runner.run(argv, { timeoutMs: busyAfterMs });
      if (result.code === 0) {
        await rm(path, { force: true });
        continue;
      }
      this.#virsh.mustBeReachable(result);
      const reason = reasonOf(result.stderr);
      if (isBusy(result.stderr)) throw new MinimeError({ kind: 'busy', message: reason });
      await rename(path, path.replace(/\.xml$/, refusedEnding));
      refused.push({ kind, name, reason });
    }
    return refused;
  }

  async setAside(uuid: string): Promise<void> {
    const vm = (await this.#virsh.list(['--all'])).get(uuid);
    if (vm === undefined) return;
    const own = (await snapshotsIn(join(this.#folders.libvirt, 'snapshot', vm), 'snapshot')).map(describe);
    if (own.length === 0) return;
    // libvirt changes no snapshot during a backup, which may take hours.
    await endBackupJob(this.#virsh, systemClock, uuid);
    for (const snapshot of own) await add(this.#keptOf(uuid), snapshot);
    const names = new Set(own.map(({ name }) => name));
    for (const { name } of own.filter(({ parent }) => !names.has(parent))) {
      const which = ['--snapshotname', name, '--children'];
      const argv = this.#virsh.argv(['snapshot-delete', uuid, ...which, '--metadata']);
      const result = await this.#runner.run(argv, { timeoutMs: busyAfterMs });
      if (result.code === 0) continue;
      this.#virsh.mustBeReachable(result);
      if (isBusy(result.stderr))
        throw new MinimeError({ kind: 'busy', message: 'libvirt is busy with the VM (a snapshot, say).' });
      throw toolFailed(argv, result);
    }
  }

  async list(uuid: string): Promise<VmSnapshot[]> {
    const vm = (await this.#virsh.list(['--all'])).get(uuid);
    if (vm === undefined) throw new MinimeError({ kind: 'not-found', message: `libvirt has no VM ${uuid}.` });
    const own = await snapshotsIn(join(this.#folders.libvirt, 'snapshot', vm), 'snapshot');
    return own.map(toShow).sort((a, b) => a.at - b.at);
  }

  async change(uuid: string, change: SnapshotChange): Promise<void> {
    await changeSnapshots({ runner: this.#runner, virsh: this.#virsh }, uuid, change);
  }

  #keptOf(uuid: string): string {
    return join(this.#folders.kept, vmUuidSchema.parse(uuid));
  }
}

interface SnapshotFile extends Snapshot {
  path: string;
}

const isWaiting = (path: string): boolean => path.endsWith('.xml');

/** The names of kept files begin with the kind. */
async function snapshotsIn(folder: string, kind?: Snapshot['kind']): Promise<SnapshotFile[]> {
  const found: SnapshotFile[] = [];
  for (const name of (await namesIn(folder)).sort()) {
    if (!isWaiting(name) && !name.endsWith(refusedEnding)) continue;
    const path = join(folder, name);
    const xml = await readIfExists(path);
    const keptKind = name.startsWith('checkpoint') ? 'checkpoint' : 'snapshot';
    if (xml !== undefined) found.push({ kind: kind ?? keptKind, xml, path });
  }
  return found;
}

/**
 * Returns the name of the file, which is always the same for the same snapshot. The file contains passwords
 * of the VM.
 */
async function add(folder: string, { kind, xml }: Snapshot): Promise<string> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const name = `${kind}-${createHash('sha256').update(xml).digest('hex').slice(0, 16)}.xml`;
  await writeAtomically(join(folder, name), xml);
  return name;
}

interface Described extends SnapshotFile {
  name: string;
  /** Name of the parent, empty if there is none. */
  parent: string;
  isCurrent: boolean;
}

function describe(file: SnapshotFile): Described {
  const root = parseXml(file.xml, `domain${file.kind}`);
  return {
    ...file,
    name: text(child(root, 'name')),
    parent: text(child(child(root, 'parent'), 'name')),
    isCurrent: text(child(root, 'active')) === '1',
  };
}

function toShow({ xml }: SnapshotFile): VmSnapshot {
  const root = parseXml(xml, 'domainsnapshot');
  return {
    name: text(child(root, 'name')),
    description: text(child(root, 'description')),
    at: Number(text(child(root, 'creationTime'))) * 1000,
    hasMemory: ['running', 'paused'].includes(text(child(root, 'state'))),
    isCurrent: text(child(root, 'active')) === '1',
  };
}

/** Parents first: libvirt refuses a snapshot whose parent is missing. */
function inOrder(snapshots: readonly Described[]): Described[] {
  const left = [...snapshots];
  const ordered: Described[] = [];
  while (left.length > 0) {
    const isFirst = ({ kind, parent }: Described): boolean =>
      !left.some((other) => other.kind === kind && other.name === parent);
    // In a cycle, which libvirt never creates, any order will do.
    ordered.push(...left.splice(Math.max(0, left.findIndex(isFirst)), 1));
  }
  return ordered;
}
