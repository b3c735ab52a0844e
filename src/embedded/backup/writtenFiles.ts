import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { create as createTar } from 'tar';
import type { FileChoice, FileEntry, FilePlace } from '../../contract/backups/pointFiles.ts';
import { MinimeError } from '../../contract/errors.ts';
import { byKindAndName } from '../../host/backup/restore/files/entries.ts';
import type { Content, PointFiles } from '../../host/backup/restore/files/pointFiles.ts';
import type { OpenPoint } from '../../host/backup/restore/files/serveFiles.ts';
import { findSource } from '../../host/backup/targets/findPoints.ts';
import type { Source } from '../../host/backup/targets/repository/images/readChecked.ts';
import { storedDisk } from '../../host/backup/targets/repository/points/points.ts';
import type { Host } from '../../host/host.ts';
import type { ClusterParts } from '../clusterParts.ts';
import { type WrittenFile, writtenOn } from '../world/guestDisks.ts';
import { mustBeShared, withHostPaths } from './embeddedBackupWork.ts';
import { embeddedStores, realPlace } from './embeddedVault.ts';
import { plainImages } from './plainImages.ts';

/**
 * Opens a restore point of an embedded VM. Its disk has no file system, so the data that the guest has
 * written is shown as files.
 */
export const openEmbeddedPoint =
  (host: Host, cluster: ClusterParts): OpenPoint =>
  async ({ folder, ...point }, signal) => {
    mustBeShared(cluster, folder);
    try {
      const images = plainImages((path) => cluster.at(path));
      const source = await findSource(
        { host, images, openStore: embeddedStores(cluster, { host }) },
        { ...point, folder: realPlace(cluster, folder) },
      );
      return await open({ ...source, signal });
    } catch (error) {
      throw withHostPaths(cluster, error);
    }
  };

async function open({ points, point }: Source): Promise<PointFiles> {
  const all = new Map<string, WrittenFile[]>();
  for (const disk of point.manifest.disks) {
    const image = await point.repository.openDisk(storedDisk(points, point, disk));
    try {
      const files = await writtenOn((offset, length) => image.read(offset, length));
      all.set(`/dev/${disk.target}`, files);
    } finally {
      await image.close();
    }
  }
  const within = ({ volume, folders }: FilePlace): WrittenFile[] =>
    (all.get(volume) ?? []).filter((file) => folders.every((name, depth) => file.folders[depth] === name));
  return {
    volumes: point.manifest.disks.map(({ target, size }) => ({
      name: `/dev/${target}`,
      type: 'embedded',
      label: '',
      size,
      canOpen: true,
    })),
    list: async (place) => ({ entries: entriesOf(within(place), place.folders.length), left: 0 }),
    read: async (choice) => {
      const depth = choice.folders.length;
      const chosen = within(choice).filter((file) => choice.names.includes(file.folders[depth] ?? file.name));
      return await contentOf(choice, chosen);
    },
    close: async () => undefined,
  };
}

function entriesOf(files: readonly WrittenFile[], depth: number): FileEntry[] {
  const folders = new Set(files.flatMap((file) => file.folders[depth] ?? []));
  const own = files.filter((file) => file.folders.length === depth);
  return [
    ...[...folders].map((name) => ({ name, kind: 'folder' as const, size: 0 })),
    ...own.map(({ name, data, at }) => ({ name, kind: 'file' as const, size: data.length, changedAt: at })),
  ].sort(byKindAndName);
}

async function contentOf(choice: FileChoice, chosen: readonly WrittenFile[]): Promise<Content> {
  const [first] = chosen;
  if (first === undefined) throw gone(choice.names);
  if (choice.names.length === 1 && first.folders.length === choice.folders.length)
    return { name: first.name, size: first.data.length, data: once(first.data) };
  const name = (choice.names.length === 1 ? choice.names : choice.folders).at(-1) ?? 'files';
  return { name: `${name}.tar.gz`, data: packed(chosen, choice.folders.length) };
}

async function* once(data: Buffer): AsyncGenerator<Buffer, void> {
  yield data;
}

async function* packed(files: readonly WrittenFile[], depth: number): AsyncGenerator<Buffer, void> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-embedded-files-'));
  try {
    for (const { folders, name, data } of files) {
      const parent = join(folder, ...folders.slice(depth));
      await mkdir(parent, { recursive: true });
      await writeFile(join(parent, name), data);
    }
    yield* createTar({ gzip: true, cwd: folder }, ['.']);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const gone = (names: readonly string[]): MinimeError =>
  new MinimeError({ kind: 'not-found', message: `The restore point holds no ${names.join(', ')}.` });
