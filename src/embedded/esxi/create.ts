import { createHash } from 'node:crypto';
import type { z } from 'zod';
import { bytesOf, uuidOf } from '../description.ts';
import type { esxiDatastoreSchema, esxiHostSchema, VmDescription } from './description.ts';
import { addLink, newLink } from './files.ts';
import type { Esxi, EsxiHost, Store } from './model.ts';
import { powerOn } from './power.ts';
import { register } from './registry.ts';
import { setAutostart } from './settings.ts';
import { newVmx } from './vmxText.ts';

const hashOf = (text: string): Buffer => createHash('sha256').update(text).digest();

/** It is on, and set up for Minime. Its addresses never resolve. */
export const newHost = (described: z.infer<typeof esxiHostSchema>, bootedAt: number): EsxiHost => ({
  ...described,
  memory: bytesOf(described.memory),
  address: `${described.name}.invalid`,
  boardAddress: `${described.name}-board.invalid`,
  version: '8.0.3',
  build: '24677879',
  hostKey: `ecdsa-sha2-nistp256 ${hashOf(`key ${described.name}`).toString('base64')}`,
  certificate: hashOf(`certificate ${described.name}`).toString('hex'),
  connected: true,
  hiddenFrom: [],
  hostdHangs: false,
  sshOn: true,
  nfcOn: true,
  hasKey: true,
  hasAccount: true,
  boardAnswers: true,
  failsToSave: false,
  lostAnswers: 0,
  asksAtStart: {},
  failsToStart: [],
  quiescing: {},
  vcenter: undefined,
  power: 'on',
  life: 0,
  bootedAt,
  maintenance: false,
  mounts: [],
  vms: new Map(),
  lastId: 0,
  lastSaved: undefined,
  late: [],
  shown: undefined,
});

export function newStore({
  name,
  type,
  capacity,
  access = 'read-write',
  locking = true,
}: z.infer<typeof esxiDatastoreSchema>): Store {
  const id = uuidOf(`datastore ${name}`);
  const path = `/vmfs/volumes/${id}`;
  return {
    id,
    name,
    path,
    type,
    capacity: bytesOf(capacity),
    used: 0,
    access,
    locking,
    folders: new Set([path]),
    files: new Map(),
    locks: new Map(),
    mounts: [],
  };
}

/** As an admin would have made it, long ago. */
export function createVm(esxi: Esxi, host: EsxiHost, store: Store, described: VmDescription): void {
  const name = described.name.replaceAll('/', '_');
  const taken = store.folders.has(`${store.path}/${name}`);
  const folder = `${store.path}/${name}${taken ? `_${esxi.unique()}` : ''}`;
  store.folders.add(folder);
  const disks = Array.from({ length: described.disks }, (_, at) => `${name}${at === 0 ? '' : `_${at}`}.vmdk`);
  for (const disk of disks) {
    const link = newLink(esxi, `${folder}/${disk}`, esxi.diskBytes);
    // An empty boot sector: see `bootGuest`.
    if (described.idle) link.write(510, Buffer.from([0x55, 0xaa]));
    addLink(esxi, store, link, esxi.diskBytes, true);
  }
  store.files.set(`${folder}/${name}.nvram`, { bytes: hashOf(folder), room: 0, admins: true });
  store.files.set(`${folder}/${name}.vmx`, {
    bytes: newVmx(described, name, disks),
    room: 0,
    admins: true,
    guest: { hasTools: described.tools, cpuMhz: described.cpuMhz, snapshots: [] },
  });
  const vm = register(esxi, host, `${folder}/${name}.vmx`);
  if (described.autostart) setAutostart(esxi, vm, true);
  host.lastSaved?.vms.push({ vm, autostart: vm.autostart, autostartEntry: vm.autostartEntry });
  if (described.running) powerOn(esxi, vm, 'admin', true);
}
