import { posix } from 'node:path';
import { deflateSync, inflateSync } from 'node:zlib';
import { z } from 'zod';
import { autostartEntrySchema, vmwareDiskSchema } from '../../contract/vmware/vmwareState.ts';
import type { EsxiWorld } from './esxiWorld.ts';
import { catchUp } from './guest.ts';
import { type Disk, Link } from './link.ts';
import { hasItsLocks } from './locks.ts';
import type { Store, StoredFile } from './model.ts';
import { powerOn } from './power.ts';
import { addRegistration, reload } from './registry.ts';

const fileSchema = z.object({
  path: z.string(),
  /** Base64. */
  bytes: z.string(),
  room: z.number(),
  admins: z.boolean(),
  link: z
    .object({
      uuid: z.string(),
      size: z.number(),
      parent: z.string().optional(),
      writtenAt: z.number().optional(),
      /** The numbers of its grains, and all their data, deflated, in Base64. */
      grains: z.array(z.number()),
      data: z.string(),
    })
    .optional(),
  guest: z
    .object({
      hasTools: z.boolean(),
      cpuMhz: z.number(),
      snapshots: z.array(
        z.object({
          number: z.number(),
          name: z.string(),
          admins: z.boolean(),
          disks: z.array(vmwareDiskSchema),
        }),
      ),
    })
    .optional(),
});

/** What ESXi hosts keep while the console is closed. Like a power cut, that ends locks, tasks and tracking. */
export const savedEsxiSchema = z.object({
  lastUnique: z.number(),
  datastores: z.array(
    z.object({ name: z.string(), folders: z.array(z.string()), files: z.array(fileSchema) }),
  ),
  hosts: z.array(
    z.object({
      name: z.string(),
      on: z.boolean(),
      traits: z.object({
        connected: z.boolean(),
        hostdHangs: z.boolean(),
        hasKey: z.boolean(),
        hasAccount: z.boolean(),
      }),
      lostDatastores: z.array(z.string()),
      lastId: z.number(),
      vms: z.array(
        z.object({
          id: z.string(),
          vmx: z.string(),
          autostart: z.boolean(),
          autostartEntry: autostartEntrySchema.optional(),
          runs: z.boolean(),
        }),
      ),
    }),
  ),
});
export type SavedEsxi = z.infer<typeof savedEsxiSchema>;

export function captureEsxi(world: EsxiWorld): SavedEsxi {
  for (const { vms } of world.hosts.values()) for (const { run } of vms.values()) catchUp(world, run);
  return {
    lastUnique: world.lastUnique,
    datastores: [...world.datastores.values()].map(({ name, folders, files }) => ({
      name,
      folders: [...folders],
      files: [...files].map(([path, file]) => savedFile(path, file)),
    })),
    hosts: [...world.hosts.values()].map(({ connected, hostdHangs, hasKey, hasAccount, ...host }) => ({
      name: host.name,
      on: host.power !== 'off',
      traits: { connected, hostdHangs, hasKey, hasAccount },
      lostDatastores: host.mounts.flatMap(({ accessible, store }) => (accessible ? [] : store.name)),
      lastId: host.lastId,
      vms: [...host.vms.values()].map(({ id, vmx, autostart, autostartEntry, run }) => ({
        id,
        vmx,
        autostart,
        autostartEntry,
        runs: run?.phase === 'running' && hasItsLocks(run),
      })),
    })),
  };
}

const packed = new WeakMap<Link, { grains: Buffer[]; text: string }>();

/** Most disks are the same as at the last save. Grains are never changed in place. */
function packedGrains(link: Link): string {
  const [grains, last] = [[...link.grains.values()].map(({ data }) => data), packed.get(link)];
  if (last?.grains.length === grains.length && last.grains.every((data, at) => data === grains[at]))
    return last.text;
  const text = deflateSync(Buffer.concat(grains)).toString('base64');
  packed.set(link, { grains, text });
  return text;
}

const savedFile = (path: string, { bytes, link, ...file }: StoredFile): z.infer<typeof fileSchema> => ({
  ...file,
  path,
  bytes: bytes.toString('base64'),
  link: link && {
    uuid: link.disk.uuid,
    size: link.size,
    writtenAt: link.writtenAt,
    parent: link.parent?.path,
    grains: [...link.grains.keys()],
    data: packedGrains(link),
  },
});

function restoreFiles(store: Store, files: SavedEsxi['datastores'][number]['files']): void {
  const disks = new Map<string, Disk>();
  for (const { path, bytes, room, admins, link, guest } of files) {
    const file: StoredFile = { bytes: Buffer.from(bytes, 'base64'), room, admins, ...(guest && { guest }) };
    store.files.set(path, file);
    store.used += room;
    if (link === undefined) continue;
    // A restored disk has the UUID of its original.
    const key = `${posix.dirname(path)} ${link.uuid}`;
    const disk = disks.get(key) ?? { uuid: link.uuid, epoch: undefined, step: 1, lies: false };
    disks.set(key, disk);
    file.link = new Link(disk, path, link.size);
    file.link.writtenAt = link.writtenAt ?? 0;
    const data = inflateSync(Buffer.from(link.data, 'base64'));
    const each = data.length / link.grains.length;
    for (const [at, grain] of link.grains.entries())
      file.link.grains.set(grain, { data: data.subarray(at * each, (at + 1) * each), step: 0 });
  }
  for (const { path, link: saved } of files) {
    const link = store.files.get(path)?.link;
    if (link !== undefined) link.parent = store.files.get(saved?.parent ?? '')?.link;
  }
}

/** Into a world that has its hosts and datastores, but no VMs. What ran runs again. */
export function restoreEsxi(world: EsxiWorld, saved: SavedEsxi): void {
  world.lastUnique = saved.lastUnique;
  for (const { name, folders, files } of saved.datastores) {
    world.datastore(name).folders = new Set(folders);
    restoreFiles(world.datastore(name), files);
  }
  for (const { name, on, traits, lostDatastores, lastId, vms } of saved.hosts) {
    const host = Object.assign(world.host(name), { lastId });
    for (const { id, vmx, autostart, autostartEntry, runs } of vms) {
      const vm = Object.assign(addRegistration(host, id, vmx), { autostart, autostartEntry });
      reload(world, vm);
      if (runs && vm.config !== undefined) powerOn(world, vm, 'admin', true);
    }
    for (const datastore of lostDatastores) world.setStorage(name, false, datastore);
    world.set(name, traits);
    if (!on) world.cutPower(name);
  }
}
