import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { Switches } from './switches.ts';

export interface Datastore {
  /** Its folder in `/vmfs/volumes`. */
  id: string;
  name: string;
  type: 'vmfs' | 'nfs' | 'nfs41' | 'vsan';
  /** False for a disk of the host itself, which it never loses. */
  shared: boolean;
}

export interface Account {
  password: string;
  description: string;
  /** Its role on the whole host. */
  role?: string;
}

export interface AutostartEntry {
  vm: string;
  startAction: string;
  startDelay: number;
  startOrder: number;
  stopAction: string;
  stopDelay: number;
  waitForHeartbeat: string;
}

/** The settings and the state of a host. While it runs, only the host writes it. */
export interface HostRecord {
  name: string;
  address: string;
  ports: { ssh: number; api: number; nfc: number };
  memoryMiB: number;
  cores: number;
  datastores: Datastore[];
  networks: string[];
  switches: Switches;
  accounts: Record<string, Account>;
  /** Privileges by role, without the three that every role has. */
  roles: Record<string, string[]>;
  vms: { id: string; vmx: string }[];
  nextVmId: number;
  autostart: { enabled: boolean; entries: AutostartEntry[] };
  /** What it boots with. Absent before its first boot. */
  saved?: Pick<HostRecord, 'accounts' | 'roles' | 'vms' | 'autostart'>;
  maintenance: boolean;
  isolated: boolean;
  storageLost: boolean;
}

/** The logs of a host, one JSON value in each line. */
export type Log = 'commands' | 'calls' | 'refused' | 'destroyed';

export const hostFolder = (site: string, host: string): string => `${site}/hosts/${host}`;
export const volumeFolder = (site: string, id: string): string => `${site}/volumes/${id}`;
export const capacityFile = (site: string, id: string): string => `${site}/volumes/${id}.capacity`;
export const locksFolder = (site: string): string => `${site}/locks`;
/** Exists while the host does not renew its locks, and dates from when it stopped. */
export const silenceFile = (site: string, host: string): string => `${locksFolder(site)}/${host}.silent`;

export const readRecord = (folder: string): HostRecord =>
  JSON.parse(readFileSync(`${folder}/host.json`, 'utf8')) as HostRecord;

export function writeRecord(folder: string, record: HostRecord): void {
  writeFileSync(`${folder}/host.json.new`, JSON.stringify(record));
  renameSync(`${folder}/host.json.new`, `${folder}/host.json`);
}
