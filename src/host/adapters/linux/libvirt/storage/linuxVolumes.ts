import { open, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { readSignatures, signaturesCommand } from '../../../../../provision/blockDevices.ts';
import { attribute, child, parseXml, text } from '../../../../../util/xml.ts';
import type { Runner } from '../../../../ports/runner.ts';
import type { Pool, Volume, Volumes } from '../../../../ports/volumes.ts';
import { CleanupProcess } from '../../runner/cleanupProcess.ts';
import { identityOfBlock } from '../devices/blockIdentity.ts';
import { textAt } from '../devices/sysfs.ts';
import { Virsh } from '../virsh.ts';
import { claimDevice, sizeOfDevice } from './claimDevice.ts';
import { deviceNumber, folderOfDevice, usesOf, usesOfShared } from './deviceUses.ts';

/** libvirt runs the tools of LVM, ZFS or parted, and then waits for udev. */
const changeMs = 150_000;
const refreshMs = 30_000;

const deletion = (pool: string, name: string): string[] => ['vol-delete', `--pool=${pool}`, `--vol=${name}`];

/** Runs its arguments unless it gets a line. It does not try for long, since a later restore may take the same name. */
const removal = 'read -r _ || "$@" >/dev/null || { sleep 1; "$@" >/dev/null; }';

export function linuxVolumes(runner: Runner): Volumes {
  const virsh = new Virsh(runner);
  const namesOfPools = async (...filter: string[]): Promise<string[]> =>
    (await virsh.run(['pool-list', '--name', ...filter])).split('\n').flatMap((line) => line.trim() || []);
  const describe = async (name: string): Promise<Omit<Pool, 'isActive'>> => {
    const root = parseXml(await virsh.run(['pool-dumpxml', `--pool=${name}`]), 'pool');
    const type = attribute(root, 'type');
    const disk = attribute(child(root, 'source', 'device'), 'path');
    return {
      name,
      type,
      free: Number(text(child(root, 'available'))),
      folder: text(child(root, 'target', 'path')),
      disk: type === 'disk' ? await realpath(disk).catch(() => disk) : undefined,
    };
  };
  return {
    pools: async () => {
      const active = await namesOfPools();
      const pools: Pool[] = [];
      for (const name of await namesOfPools('--all'))
        pools.push({ ...(await describe(name)), isActive: active.includes(name) });
      return pools;
    },
    refresh: async (pool) => {
      await virsh.run(['pool-refresh', `--pool=${pool}`], refreshMs);
      const listed = await virsh.run(['vol-list', `--pool=${pool}`], refreshMs);
      return { free: (await describe(pool)).free, volumes: parseVolumes(listed) };
    },
    create: async (pool, name, bytes) => {
      await virsh.run(
        ['vol-create-as', `--pool=${pool}`, `--name=${name}`, `--capacity=${bytes}B`],
        changeMs,
      );
    },
    guard: (pool, name) => {
      const cleanup = new CleanupProcess(removal, virsh.argv(deletion(pool, name)));
      return {
        dismiss: async () => {
          cleanup.write('it stays\n');
          await cleanup.run();
        },
      };
    },
    remove: async (pool, name) => {
      await virsh.run(deletion(pool, name), changeMs);
    },
    facts: async (path) => {
      const number = await deviceNumber(path, true);
      if (number === undefined) return undefined;
      return {
        number,
        size: await sizeOfDevice(number),
        isReadOnly: (await textAt(join(await folderOfDevice(number), 'ro'))) === '1',
        identity: await identityOfBlock(path),
      };
    },
    signature: async (path) =>
      readSignatures(await runner.must(signaturesCommand([path]), { timeoutMs: refreshMs })).get(path),
    head: async (path) => {
      const file = await open(path, 'r');
      try {
        return (await file.read(Buffer.alloc(4096), 0, 4096, 0)).buffer;
      } finally {
        await file.close();
      }
    },
    usesOf,
    usesOfShared,
    claim: (path) => claimDevice(runner, path),
  };
}

/** The names of block volumes have no spaces. */
const parseVolumes = (table: string): Volume[] =>
  [...table.matchAll(/^ *(\S+) +(\/.*?) *$/gm)].map(([, name = '', path = '']) => ({ name, path }));
