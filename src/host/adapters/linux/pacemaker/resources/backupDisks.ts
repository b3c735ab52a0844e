import {
  type BackupDiskSpec,
  backupDiskFolder,
  backupDiskIdPrefix,
  backupDiskNameSchema,
  backupDiskSpecSchema,
} from '../../../../../contract/backups/backupDisk.ts';
import { MinimeError } from '../../../../../contract/errors.ts';
import { attribute, child, children, type XmlElement } from '../../../../../util/xml.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { parametersOf, primitiveXml, Resources } from './resources.ts';

/** Disks with backup repositories are Pacemaker resources, each mounted on one host at a time. */

export const backupDiskAgent = 'ocf:heartbeat:Filesystem';

/** Keeps the disk where it is when a host comes back. */
const stickiness = '100';
/** Longer than the timeout of a stop. */
const unmountMs = 75_000;
/** The agent passes this option to mount, followed by the UUID. */
const byUuid = '-U ';

const deviceOf = ({ uuid }: Pick<BackupDiskSpec, 'uuid'>): string => `${byUuid}${uuid}`;
const idOf = (name: string): string => `${backupDiskIdPrefix}${backupDiskNameSchema.parse(name)}`;

/** Undefined if Minime did not create the resource. */
export function nameOfBackupDisk(id: string): string | undefined {
  if (!id.startsWith(backupDiskIdPrefix)) return undefined;
  return backupDiskNameSchema.safeParse(id.slice(backupDiskIdPrefix.length)).data;
}

export class BackupDisks {
  readonly #resources: Resources;

  constructor(runner: Runner) {
    this.#resources = new Resources(runner);
  }

  /** Safe to repeat. The agent creates the mount point. */
  async add(spec: BackupDiskSpec): Promise<void> {
    const id = idOf(spec.name);
    // An earlier removal may have been interrupted.
    if (await this.#resources.has(id, deviceOf(spec))) return await this.#resources.setRole(id, 'Started');
    if (await this.#resources.create(backupDiskXml(spec))) return;
    throw new MinimeError({
      kind: 'conflict',
      message: `There is already a backup disk named ${spec.name}.`,
      remedy: 'Choose another name.',
    });
  }

  /** Rejects with `busy` if the disk cannot be unmounted. */
  async remove(name: string): Promise<void> {
    const id = idOf(name);
    if (!(await this.#resources.has(id))) return;
    if (!(await this.#resources.stop(id, unmountMs))) throw notUnmounted(name);
    await this.#resources.delete('primitive', id);
  }
}

const notUnmounted = (name: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `The backup disk ${name} could not be unmounted.`,
    cause: 'Its storage does not answer, or something on its host still uses it.',
    remedy: `Fix the cause, then run: crm_resource --cleanup --resource ${backupDiskIdPrefix}${name}. Then try again.`,
  });

/**
 * A stop ends all processes that have files open on the disk: backups, which are retried, but also a VM that
 * still runs from its restore point. A failed stop blocks the resource instead of fencing the host, which
 * would end all of its VMs. `safe`: only ends processes that use this folder, whatever happens to the mount
 * in the meantime.
 */
export const backupDiskXml = ({ name, uuid }: BackupDiskSpec): string =>
  primitiveXml(idOf(name), {
    type: 'Filesystem',
    parameters: {
      device: deviceOf({ uuid }),
      directory: backupDiskFolder(name),
      fstype: 'xfs',
      options: 'nosuid,nodev,noatime',
      force_unmount: 'safe',
      fast_stop: 'no',
    },
    meta: { 'failure-timeout': '120s', 'resource-stickiness': stickiness },
    operations: {
      monitor: { interval: '20s', timeout: '60s' },
      // After a crash the file system replays its journal.
      start: { interval: '0s', timeout: '180s' },
      stop: { interval: '0s', timeout: '60s', 'on-fail': 'block' },
    },
  });

const uuidOf = (primitive: XmlElement): string =>
  (parametersOf(primitive).get('device') ?? '').replace(byUuid, '');

/**
 * Backup disks in Pacemaker's `<configuration>`, sorted by name. Resources that Minime did not create are
 * left out.
 */
export function backupDisksIn(configuration: XmlElement): BackupDiskSpec[] {
  return children(child(configuration, 'resources'), 'primitive')
    .filter((primitive) => attribute(primitive, 'type') === 'Filesystem')
    .flatMap((primitive) => {
      const name = nameOfBackupDisk(attribute(primitive, 'id'));
      const spec = backupDiskSpecSchema.safeParse({ name, uuid: uuidOf(primitive) }).data;
      return spec === undefined ? [] : [spec];
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
