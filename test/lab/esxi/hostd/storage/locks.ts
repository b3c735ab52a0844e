import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { locksFolder, silenceFile } from '../../record.ts';
import { at, hostName, site, switches } from '../host.ts';
import { datastoreOf } from './datastores.ts';

/**
 * A lock is a file `DEVICE-INODE` that all hosts see, with kind, owner and lapse time; `vmkernel.c` reads it too. Owners
 * do not renew it: they are marked when they fall silent, so a busy machine never breaks the lock of a live host.
 */
export type Use = 'vmx' | 'written' | 'frozen';

const lapseMs = { vmfs: 16_000, vsan: 16_000, nfs: 35_000, nfs41: 90_000 };
const folder = locksFolder(site);

function lockFile(path: string): string | undefined {
  const stat = statSync(at(path), { throwIfNoEntry: false, bigint: true });
  return stat === undefined ? undefined : `${folder}/${stat.dev}-${stat.ino}`;
}

export interface Holder {
  kind: string;
  host: string;
  /** Infinity while the host lives. */
  lapsesInMs: number;
}

function read(file: string): Holder | undefined {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  const [kind = '', host = '', lapse] = text.split(' ');
  const silent = statSync(silenceFile(site, host), { throwIfNoEntry: false });
  return {
    kind,
    host,
    lapsesInMs: silent === undefined ? Infinity : silent.mtimeMs + Number(lapse) - Date.now(),
  };
}

/** Undefined if the file is not locked, or its lock has lapsed. */
export function holderOf(path: string): Holder | undefined {
  const file = lockFile(path);
  const holder = file === undefined ? undefined : read(file);
  return holder !== undefined && holder.lapsesInMs > 0 ? holder : undefined;
}

export const isWritten = (path: string): boolean => holderOf(path)?.kind === 'written';

/** No other host changes a lock meanwhile. */
function alone<T>(work: () => T): T {
  const gate = `${folder}/gate`;
  for (;;) {
    try {
      mkdirSync(gate);
      break;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
      // Its holder has lost its power.
      const since = statSync(gate, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
      if (Date.now() - since > 5000) rmSync(gate, { recursive: true, force: true });
    }
  }
  try {
    return work();
  } finally {
    rmSync(gate, { recursive: true, force: true });
  }
}

function kindOf(path: string, use: Use): string {
  if (use === 'vmx') return switches.lockedVmxIsInvalid ? 'vmx' : 'vmx-readable';
  const onNfs = datastoreOf(path).type.startsWith('nfs');
  return use === 'frozen' && onNfs && !switches.frozenIsBusyOnNfs ? 'readable' : use;
}

/** The locks of one running VM. */
export class Locks {
  #files: string[] = [];

  /** Holds these files instead of the earlier ones, or changes nothing and says what is in the way. */
  take(wanted: ReadonlyMap<string, Use>): (Holder & { path: string }) | undefined {
    return alone(() => {
      for (const path of wanted.keys()) {
        const holder = holderOf(path);
        const isOurs = holder?.host === hostName && this.#files.includes(lockFile(path) ?? '');
        if (holder !== undefined && !isOurs) return { ...holder, path };
      }
      const earlier = this.#files;
      this.#files = [...wanted].flatMap(([path, use]) => {
        const file = lockFile(path);
        if (file === undefined) return [];
        const lapse = switches.lockLapseMs ?? lapseMs[datastoreOf(path).type];
        // In one piece over the old text, since readers do not wait at the gate.
        writeFileSync(file, `${kindOf(path, use)} ${hostName} ${lapse} `.padEnd(64), {
          flag: read(file) ? 'r+' : 'w',
        });
        return file;
      });
      removeOwn(earlier.filter((file) => !this.#files.includes(file)));
      return undefined;
    });
  }

  areHeld(): boolean {
    return this.#files.every((file) => read(file)?.host === hostName);
  }

  release(): void {
    this.take(new Map());
  }
}

function removeOwn(files: readonly string[]): void {
  for (const file of files) if (read(file)?.host === hostName) rmSync(file);
}

export function releaseLocksOfLastBoot(): void {
  const names = readdirSync(folder).filter((name) => /^\d+-\d+$/.test(name));
  alone(() => removeOwn(names.map((name) => `${folder}/${name}`)));
}

export function setSilent(silent: boolean): void {
  if (silent) writeFileSync(silenceFile(site, hostName), '');
  else alone(() => rmSync(silenceFile(site, hostName), { force: true }));
}
