import { createHash, X509Certificate } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { hostFolder, type Log, readRecord, writeRecord } from '../record.ts';
import { versions } from '../switches.ts';

/** This process is one host, from its boot to its power cut. */
export const [site = '', hostName = ''] = process.argv.slice(2);
export const folder = hostFolder(site, hostName);
export const record = readRecord(folder);
export const { switches } = record;
export const bootTime = new Date();
export const counts = { nfcBytes: 0, cloneBytes: 0, sshConnections: 0, wrongPasswords: 0 };

/** Where this process finds a path of the host. */
export const at = (path: string): string => `${folder}/root${path}`;

export const product = (): (typeof versions)['8.0'] => versions[switches.version];

const events = new EventEmitter().setMaxListeners(0);

/** Wakes all that waits for some state. */
export const changed = (): void => void events.emit('change');
export const nextChange = (): Promise<unknown> => once(events, 'change');

export async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await nextChange();
}

export function save(): void {
  writeRecord(folder, record);
  changed();
}

/** As `auto-backup.sh`. No test lasts until the hourly one. */
export function saveToBootBank(): void {
  const { accounts, roles, vms, autostart } = record;
  record.saved = structuredClone({ accounts, roles, vms, autostart });
  save();
}

export function note(log: Log, entry: unknown): void {
  appendFileSync(`${folder}/${log}.log`, `${JSON.stringify(entry)}\n`);
}

export const hashOf = (text: string): string => createHash('md5').update(text).digest('hex');

export const certificate = (): { cert: Buffer; key: Buffer; maxVersion: 'TLSv1.2' | 'TLSv1.3' } => ({
  cert: readFileSync(at('/etc/vmware/ssl/rui.crt')),
  key: readFileSync(at('/etc/vmware/ssl/rui.key')),
  maxVersion: switches.version === '8.0' ? 'TLSv1.3' : 'TLSv1.2',
});

export const thumbprint = (hash: 'fingerprint' | 'fingerprint256' = 'fingerprint'): string =>
  new X509Certificate(readFileSync(at('/etc/vmware/ssl/rui.crt')))[hash];
