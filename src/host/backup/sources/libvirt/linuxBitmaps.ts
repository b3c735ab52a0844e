import { existsSync, type FSWatcher, watch } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { vmUuidSchema } from '../../../../contract/vm/vm.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import type { Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { BitmapSigns, VmBitmaps } from '../../../ports/vmBitmaps.ts';
import { namesIn } from '../../../util/filesIfThere.ts';
import { BitmapNotes, runOf } from './bitmapNotes.ts';
import { tidyBitmaps } from './tidyBitmaps.ts';

/** libvirt sends no event for a snapshot, so we watch the files in which it describes them. */
export function linuxBitmaps(host: Host, runner: Runner): VmBitmaps {
  const virsh = new Virsh(runner);
  const { state } = libvirtPaths;
  const snapshots = join(state, 'snapshot');
  const listeners = new Set<() => void>();
  const watchers = new Map<string, FSWatcher>();
  const follow = (folder: string, ending: string): void => {
    if (listeners.size === 0 || watchers.has(folder) || !existsSync(folder)) return;
    const watcher = watch(folder, { persistent: false }, (_event, file) => {
      // A folder that is removed and made again needs a new watcher.
      if (folder === snapshots) unfollow(join(folder, file ?? '-'));
      if (file?.endsWith(ending) !== false) for (const listener of listeners) listener();
    });
    watchers.set(
      folder,
      watcher.on('error', () => unfollow(folder)),
    );
  };
  const unfollow = (folder: string): void => {
    watchers.get(folder)?.close();
    watchers.delete(folder);
  };
  return {
    signs: async () => {
      const signs = new Map<string, BitmapSigns>();
      follow(libvirtPaths.running, '.pid');
      follow(snapshots, '');
      for (const file of await namesIn(libvirtPaths.running)) {
        if (!file.endsWith('.pid')) continue;
        const run = await changedAt(join(libvirtPaths.running, file));
        signs.set(file.slice(0, -'.pid'.length), { run, snapshots: undefined });
      }
      for (const name of await namesIn(snapshots)) {
        const folder = join(snapshots, name);
        follow(folder, '.xml');
        const files = (await namesIn(folder).catch(() => [])).filter((file) => file.endsWith('.xml'));
        if (files.length > 0) signs.set(name, { run: signs.get(name)?.run, snapshots: files.join('/') });
      }
      return signs;
    },
    watch: (onChange) => {
      listeners.add(onChange);
      return {
        stop: () => {
          listeners.delete(onChange);
          if (listeners.size === 0) for (const folder of [...watchers.keys()]) unfollow(folder);
        },
      };
    },
    tidy: (vm) => tidyBitmaps({ host, runner, virsh }, vm),
    placesOf: async (uuid) => {
      const notes = [...(await new BitmapNotes(host, vmUuidSchema.parse(uuid)).read()).values()];
      const run = notes.some(({ isInMemory }) => isInMemory) ? runOf(await virsh.run(['dumpxml', uuid])) : '';
      return [
        ...(notes.some(({ isInImages }) => isInImages) ? (['images'] as const) : []),
        ...(notes.some((note) => note.isInMemory && note.run === run) ? (['memory'] as const) : []),
      ];
    },
  };
}

const changedAt = (path: string): Promise<string | undefined> =>
  stat(path).then(
    ({ mtimeMs }) => String(mtimeMs),
    () => undefined,
  );
