/**
 * Simulated ESXi hosts: a real sshd with BusyBox, the SOAP API and NFC over real TLS, and VMs on VMDK files. They need
 * root. docs/lab.md says how they differ from real ones.
 *
 *     const site = await EsxiSite.start({ hosts: 2, switches: { ...unlikely, lockLapseMs: 500 } });
 *     const host = site.host('e1');                       // address, sshPort, apiPort, password, hostKey
 *     host.authorize(publicKey);
 *     const web = await host.addVm({ name: 'web' });      // runs, with tracking, on the datastore "shared"
 *     await host.write('web', 'scsi0:0', 4096, bytes);    // as its guest
 *     await host.exec(['vim-cmd', 'vmsvc/snapshot.create', web.id, 'mine']);    // as its admin
 *     await host.read('web', 'scsi0:0', { snapshot: 'mine' });
 *     await host.set({ freeLicence: true });
 *     await host.powerCut();                              // boot, isolate, loseStorage, heal
 *     expect(host.refused()).toEqual([]);                 // commands, calls, counts, leftovers, destroyed
 *     await site.stop();
 *
 * `EsxiHost` (host.ts) has all that a test can do, `VmOptions` (hostd/vms/newVm.ts) the kinds of VMs and disks, and
 * switches.ts the faults and what is unsure about real hosts, with the opposite presets `likely` and `unlikely`.
 *
 * Without `lab`, hosts listen on free ports of 127.0.0.1, and end with this process. With one, host e*k* is `.10k` in its
 * management network, with the ports 22, 443 and 902, and lives until `stop` or the lab's `down`.
 */
import { randomBytes, randomInt } from 'node:crypto';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labDirectory, labPassword } from '../names.ts';
import { readState } from '../state.ts';
import { esxiAddress, type Place } from './cable.ts';
import { EsxiHost } from './host.ts';
import {
  capacityFile,
  type Datastore,
  hostFolder,
  locksFolder,
  volumeFolder,
  writeRecord,
} from './record.ts';
import { defaultSwitches, type Switches } from './switches.ts';
import { bundleHostd, compiledParts, firstKeys } from './system/parts.ts';
import { makeRoot } from './system/rootfs.ts';

interface DatastoreOptions {
  name: string;
  type: Datastore['type'];
  /** Default 100. */
  capacityGiB?: number;
  /** The hosts that have it. Default: all. */
  hosts?: string[];
}

export interface SiteOptions {
  /** Named e1, e2, … Default 1. */
  hosts?: number;
  switches?: Partial<Switches>;
  lab?: { name: string };
  /** Shared ones. Default: `shared` (VMFS 6) and `nfs` (NFS 3). Each host also has its own, `datastore1`. */
  datastores?: DatastoreOptions[];
  /** By host name. Default: 16 GiB, 4 cores, and the port group `VM Network`. */
  hardware?: Record<string, { memoryMiB?: number; cores?: number; networks?: string[] }>;
}

const usualDatastores: DatastoreOptions[] = [
  { name: 'shared', type: 'vmfs' },
  { name: 'nfs', type: 'nfs' },
];

const folderIn = (lab: string): string => `${labDirectory(lab)}/esxi`;

async function placeIn(lab: string | undefined, host: string): Promise<Place | undefined> {
  if (lab === undefined) return undefined;
  const state = await readState(lab);
  if (state === undefined) throw new Error(`There is no lab ${lab}.`);
  return { lab, slot: state.slot, number: Number(host.slice(1)) };
}

/** Below those that the kernel hands out, so it is still free after a power cut. */
async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(12_000, 32_000);
    const server = createServer().listen(port, '127.0.0.1');
    const isFree = await once(server, 'listening').then(
      () => true,
      () => false,
    );
    await new Promise((resolve) => server.close(resolve));
    if (isFree) return port;
  }
}

function makeDatastore(
  site: string,
  { name, type, capacityGiB = 100 }: DatastoreOptions,
  shared: boolean,
): Datastore {
  const id = (type.startsWith('nfs') ? [4, 4] : [4, 4, 2, 6])
    .map((bytes) => randomBytes(bytes).toString('hex'))
    .join('-');
  mkdirSync(volumeFolder(site, id), { recursive: true });
  writeFileSync(capacityFile(site, id), String(capacityGiB * 2 ** 30));
  return { id, name, type, shared };
}

export class EsxiSite {
  readonly hosts: readonly EsxiHost[];
  readonly #folder: string;

  private constructor(folder: string, hosts: EsxiHost[]) {
    this.#folder = folder;
    this.hosts = hosts;
  }

  /** In a lab, it replaces the simulated hosts that this had. */
  static async start(options: SiteOptions = {}): Promise<EsxiSite> {
    const { lab, datastores = usualDatastores } = options;
    if (lab !== undefined) await (await EsxiSite.attach(lab)).stop();
    const folder =
      lab === undefined ? realpathSync(mkdtempSync(join(tmpdir(), 'esxi-'))) : folderIn(lab.name);
    mkdirSync(locksFolder(folder), { recursive: true });
    const [parts] = await Promise.all([compiledParts(), bundleHostd(`${folder}/hostd.cjs`)]);
    const shared = datastores.map((one) => ({
      only: one.hosts,
      datastore: makeDatastore(folder, one, true),
    }));
    const hosts: EsxiHost[] = [];
    for (let number = 1; number <= (options.hosts ?? 1); number++) {
      const name = `e${number}`;
      const place = await placeIn(lab?.name, name);
      makeRoot(`${hostFolder(folder, name)}/root`, name, parts, await firstKeys(name));
      writeRecord(hostFolder(folder, name), {
        name,
        address: place === undefined ? '127.0.0.1' : esxiAddress(place),
        ports:
          place === undefined
            ? { ssh: await freePort(), api: await freePort(), nfc: await freePort() }
            : { ssh: 22, api: 443, nfc: 902 },
        memoryMiB: 16_384,
        cores: 4,
        networks: ['VM Network'],
        ...options.hardware?.[name],
        datastores: [
          ...shared.filter(({ only }) => only?.includes(name) ?? true).map(({ datastore }) => datastore),
          makeDatastore(folder, { name: 'datastore1', type: 'vmfs' }, false),
        ],
        switches: { ...defaultSwitches, ...options.switches },
        accounts: { root: { password: labPassword, description: 'Administrator', role: 'Admin' } },
        roles: {},
        vms: [],
        nextVmId: 1,
        autostart: { enabled: false, entries: [] },
        maintenance: false,
        isolated: false,
        storageLost: false,
      });
      hosts.push(new EsxiHost(folder, name, place));
    }
    const site = new EsxiSite(folder, hosts);
    const failed = (await Promise.allSettled(hosts.map((host) => host.boot()))).find(
      (boot) => boot.status === 'rejected',
    );
    if (failed === undefined) return site;
    await site.stop();
    throw failed.reason;
  }

  /** The simulated hosts of a lab, whoever has started them. It may have none. */
  static async attach(lab: { name: string }): Promise<EsxiSite> {
    const folder = folderIn(lab.name);
    const names = existsSync(`${folder}/hosts`) ? readdirSync(`${folder}/hosts`) : [];
    const whole = names.filter((name) => existsSync(`${hostFolder(folder, name)}/host.json`));
    whole.sort((one, other) => one.localeCompare(other, 'en', { numeric: true }));
    const hosts = whole.map(async (name) => new EsxiHost(folder, name, await placeIn(lab.name, name)));
    return new EsxiSite(folder, await Promise.all(hosts));
  }

  find(name: string): EsxiHost | undefined {
    return this.hosts.find((one) => one.name === name);
  }

  host(name: string): EsxiHost {
    const host = this.find(name);
    if (host === undefined) throw new Error(`There is no simulated ESXi host ${name}.`);
    return host;
  }

  /** Removes the hosts with their datastores. */
  async stop(): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.stop()));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
