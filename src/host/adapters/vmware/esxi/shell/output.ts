import type { ErrorKind, MinimeError } from '../../../../../contract/errors.ts';
import { failure } from '../../wire/failures.ts';

/** How a tool has ended. */
export interface Outcome {
  code: number;
  /** Standard output and standard error. */
  said: string;
}

/** The fault that `vim-cmd` has printed, such as `NotFound`: at the start of a line, or since ESXi 8 after "… failed:". */
export const faultIn = (said: string): string | undefined =>
  /^(?:[A-Z][A-Za-z -]{0,60}: *)?\((?:vim|vmodl)\.fault\.(\w{1,100})\) \{/m.exec(said)?.[1];

/** `vim-cmd` may fail with the exit code 0. */
export const hasFailed = ({ code, said }: Outcome): boolean =>
  code !== 0 || faultIn(said) !== undefined || /^[A-Z][A-Za-z -]{0,40} failed(?::|\.?\r?$)/m.test(said);

/** What `solo/registervm` has printed. */
export const registeredId = (said: string): string | undefined => /^(\d{1,10})\r?$/m.exec(said)?.[1];

/** From the output of `vmkfstools -i`, 0 to 1. */
export const clonedShare = (said: string): number =>
  Math.min(100, Number([...said.matchAll(/Clone: (\d{1,3})% done/g)].at(-1)?.[1] ?? 0)) / 100;

/** From `esxcli vm process list`: the IDs of the processes that run this `.vmx`. */
export const worldsOf = (list: string, vmx: string): string[] =>
  list
    .split(/^ +World ID: /m)
    .slice(1)
    .filter((block) => `${block}\n`.includes(`\n   Config File: ${vmx}\n`))
    .flatMap((block) => /^\d{1,12}(?=\n)/.exec(block) ?? []);

export const mentionsLock = (said: string): boolean =>
  /msg\.fileio\.lock|FileLocked|Failed to lock the file|since it is locked|Lock was not free/.test(said);

const remedies = {
  'not-found': 'Check that it has not been moved or removed, and that its datastore is accessible.',
  busy: 'Find out which host runs the VM, or has its disks open. Never remove a lock.',
  conflict: 'Look at its state in the Host Client, and try again.',
  storage: 'Check the datastore: its free space, and the paths to it.',
  unsupported: 'Install VMware Tools in the guest, or shut it down from within.',
  unreachable: 'Check that its management agent (hostd) runs.',
  'tool-failed': 'Look into /var/log/hostd.log on that host, and into vmware.log beside the VM.',
} satisfies Partial<Record<ErrorKind, string>>;
export type Trouble = keyof typeof remedies;

const faults = new Map<string | undefined, Trouble>([
  ['NotFound', 'not-found'],
  ['ManagedObjectNotFound', 'not-found'],
  ['FileNotFound', 'not-found'],
  ['AlreadyExists', 'conflict'],
  ['InvalidPowerState', 'conflict'],
  ['TaskInProgress', 'conflict'],
  ['ToolsUnavailable', 'unsupported'],
  ['FileLocked', 'busy'],
  ['NoDiskSpace', 'storage'],
]);

/** Each ends a line of BusyBox or vmkfstools, so the name of a file before it is not mistaken for one. */
const endings: [string, Trouble][] = [
  ['Device or resource busy|Failed to lock the file', 'busy'],
  // For a `.vmx` that another host has locked.
  ['^cat: .*: Invalid argument', 'busy'],
  ['No such file or directory|nonexistent directory|cannot find the file specified', 'not-found'],
  ['File exists|The file already exists', 'conflict'],
  ['No space left on device|not enough space on the file system for the selected operation', 'storage'],
  ['Input/output error|Read-only file system', 'storage'],
];

export function troubleIn(said: string, fault = faultIn(said)): Trouble {
  const ending = endings.find(([text]) => new RegExp(`(?:${text})(?: \\(\\d+\\))?\\.?\\r?$`, 'm').test(said));
  const otherwise = /^Failed to login/m.test(said) ? 'unreachable' : 'tool-failed';
  return faults.get(fault) ?? ending?.[1] ?? otherwise;
}

/** `what`: such as `start web`. */
export const cannot = (host: string, what: string, said: string, trouble = troubleIn(said)): MinimeError =>
  failure(trouble, `${host} cannot ${what}.`, remedies[trouble], said);

/** ESXi runs one task for each VM at a time, and refuses others. */
export const metOtherTask = ({ info }: MinimeError): boolean =>
  /\bTaskInProgress\b|Another task is already in progress/.test(info.cause ?? '');
