import { MinimeError } from '../../../../contract/errors.ts';
import { type Pause, type VmState, vmUuidSchema } from '../../../../contract/vm/vm.ts';
import { driverOff, libvirtControl } from '../../../../provision/libvirtDaemons.ts';
import type { Runner, RunResult } from '../../../ports/runner.ts';
import { virshFailure } from './failures.ts';
import { isTrialUuid } from './trial/mark.ts';

const uuidLine = /^([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\s?(.*)$/;

/** libvirt writes the uuid before any element in which a user can write markup. */
const uuidElement = /<uuid>([0-9a-f-]{36})<\/uuid>/;

const isRealVm = (uuid: string): boolean => !isTrialUuid(uuid);

const separator = '===';

/** So many definitions are read with one line of commands, which an open virsh takes only up to a length. */
const mostAtOnce = 10;

/**
 * Runs virsh commands. Domains are always identified by uuid, because names can contain anything except a
 * slash and a newline.
 */
export class Virsh {
  readonly #runner: Runner;
  /** Which VMs its lists have. */
  readonly shows: (uuid: string) => boolean;

  constructor(runner: Runner, shows = isRealVm) {
    this.shows = shows;
    this.#runner = runner;
  }

  argv(args: readonly string[]): string[] {
    return ['virsh', '--connect', 'qemu:///system', ...args];
  }

  async run(args: readonly string[], timeoutMs = 10_000): Promise<string> {
    const argv = this.argv(args);
    const result = await this.#runner.run(argv, { timeoutMs });
    if (result.code === 0) return result.stdout;
    this.mustBeReachable(result);
    throw virshFailure(argv, result);
  }

  /**
   * Returns the output of each command. Runs them in one process, because starting a process costs more than
   * a query.
   */
  async runTogether(commands: readonly string[], timeoutMs?: number): Promise<string[]> {
    const { parts, failure } = await this.tryTogether(commands, timeoutMs);
    if (failure !== undefined) throw failure;
    return parts;
  }

  /**
   * Like `runTogether`, but returns `failure` if a command failed, because the others still run. virsh does
   * not report which one failed, and its exit code is that of the last command.
   */
  async tryTogether(
    commands: readonly string[],
    timeoutMs = 10_000,
  ): Promise<{ parts: string[]; failure?: MinimeError }> {
    const argv = this.argv([commands.join(`; echo ${separator}; `)]);
    const result = await this.#runner.run(argv, { timeoutMs });
    this.mustBeReachable(result);
    const pieces = result.stdout.split(new RegExp(`^${separator}$`, 'm'));
    const last = commands.length - 1;
    const parts = [...pieces.slice(0, last), pieces.slice(last).join('')];
    const failed = result.code !== 0 || /^error: /m.test(result.stderr);
    return failed ? { parts, failure: virshFailure(argv, result) } : { parts };
  }

  isUnreachable(result: RunResult): boolean {
    return result.code !== 0 && isUnreachable(result.stderr);
  }

  /** Throws `unreachable` if virsh failed because libvirt does not answer. */
  mustBeReachable(result: RunResult): void {
    if (this.isUnreachable(result)) throw unreachable(result.stderr);
  }

  /** Names by uuid of the VMs that match `filter` (options of `virsh list`). */
  async list(filter: readonly string[]): Promise<Map<string, string>> {
    return parseUuidList(await this.run(['list', '--uuid', '--name', ...filter]), this.shows);
  }

  /**
   * Inactive XML with secrets, in the form that `virsh define` accepts on another host. Left out for VMs
   * without XML from libvirt.
   */
  async inactiveXml(uuids: readonly string[]): Promise<Map<string, string>> {
    const documents: string[] = [];
    for (let done = 0; done < uuids.length; done += mostAtOnce) {
      // virsh accepts several commands in one argument. Uuids contain nothing that it would interpret.
      const commands = uuids
        .slice(done, done + mostAtOnce)
        .map((uuid) => `dumpxml ${vmUuidSchema.parse(uuid)} --inactive --security-info`);
      const argv = ['virsh', '--quiet', '--connect', 'qemu:///system', commands.join('; ')];
      const result = await this.#runner.run(argv, { timeoutMs: 30_000 });
      this.mustBeReachable(result);
      documents.push(...splitDomains(result.stdout));
    }
    // Searches the plain text: invalid XML of one VM must not hide the others.
    return new Map(
      documents.flatMap(
        (xml) =>
          uuidElement
            .exec(xml)
            ?.slice(1)
            .map((uuid) => [uuid, xml]) ?? [],
      ),
    );
  }

  /** Why libvirt returns no XML of this VM. Undefined if the VM is gone, or if libvirt now returns it. */
  async whyNoXml(uuid: string): Promise<string | undefined> {
    const argv = this.argv(['dumpxml', vmUuidSchema.parse(uuid), '--inactive']);
    const result = await this.#runner.run(argv);
    this.mustBeReachable(result);
    if (result.code === 0 || /failed to get domain|Domain not found/.test(result.stderr)) return undefined;
    return virshFailure(argv, result).info.message;
  }
}

/** Parses every list of VMs from libvirt, by default without those of tests. */
export function parseUuidList(output: string, shows = isRealVm): Map<string, string> {
  const found = new Map<string, string>();
  for (const line of output.split('\n')) {
    const [, uuid, name] = uuidLine.exec(line) ?? [];
    if (uuid !== undefined && name !== undefined && shows(uuid)) found.set(uuid, name.trimEnd());
  }
  return found;
}

/** Names inside the XML are escaped, so a closing tag on its own line always ends a document. */
export function splitDomains(output: string): string[] {
  return output
    .split(/(?<=^<\/domain>)\n+/m)
    .map((document) => document.trim())
    .filter((document) => document.startsWith('<domain'))
    .map((document) => `${document}\n`);
}

/** Errors of virsh if no daemon (libvirtd or virtqemud) answers: its socket is missing or refuses. */
const absentTexts = [
  'failed to connect to the hypervisor',
  // From a virsh that was connected before.
  'Failed to reconnect to the hypervisor',
  'Failed to connect socket',
];

/** The same if the daemon closed the connection during a command, because it ends. Source: virnetsocket.c. */
const brokenTexts = [
  'client socket is closed',
  'Cannot recv data',
  'End of file while reading data',
  'Cannot write data',
  'End of file while writing data',
];

const isAnyIn = (stderr: string, texts: readonly string[]): boolean =>
  texts.some((text) => stderr.includes(text));

export const isUnreachable = (stderr: string): boolean =>
  (isAnyIn(stderr, absentTexts) && !driverOff.test(stderr)) || isAnyIn(stderr, brokenTexts);

/** True if the daemon may still carry out the command, although nobody learns the result. */
export const wasCutOff = (stderr: string): boolean => isAnyIn(stderr, brokenTexts);

export const unreachable = (stderr: string): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: 'libvirt does not answer on this host.',
    cause: stderr.trim().split('\n').at(-1) ?? 'The daemon is not running.',
    remedy: `Start it: ${libvirtControl('start')}. Running VMs are not affected.`,
  });

/**
 * `state.state` of virsh domstats. Blocked (2) is a running VM that waits for I/O. Source: virDomainState.
 */
const states: readonly VmState[] = [
  'unknown',
  'running',
  'running',
  'paused',
  'shutting-down',
  'shut-off',
  'crashed',
  'suspended',
];

/** `state.reason` of a paused domain. Source: virDomainPausedReason. */
const pauseReasons: readonly Pause['reason'][] = [
  'unknown',
  'admin',
  ...(['busy', 'busy', 'busy'] as const), // migration, save, dump
  'io-error',
  'fault', // watchdog
  'admin', // reverted to a snapshot taken while paused
  ...(['busy', 'busy'] as const), // shutting down, snapshot
  'fault', // guest crashed
  ...(['busy', 'busy'] as const), // starting up, post-copy migration
  ...(['fault', 'fault'] as const), // failed post-copy migration, error of QEMU's interface
];

/**
 * `state.reason` of a domain that is off. `by-will`: shut down, destroyed, migrated, saved or reverted.
 * `crashed`: crashed, or gone when libvirt restarted, so its process ended by itself. Source:
 * virDomainShutoffReason.
 */
const offReasons: Readonly<Record<number, DomainStats['off']>> = {
  ...{ 1: 'by-will', 2: 'by-will', 4: 'by-will', 5: 'by-will', 7: 'by-will' },
  ...{ 3: 'crashed', 8: 'crashed' },
};

/** Reasons of a paused domain that is being received: migrating, and starting up. */
const reasonsWhileReceived: readonly (number | undefined)[] = [2, 11];

export interface DomainStats {
  state: VmState;
  /** Set while it is paused. */
  pause?: Pause['reason'];
  /** See `VmRecord`. */
  off?: 'by-will' | 'crashed';
  /**
   * True if it is paused like a VM that is being received from another host, or like one at the end of its
   * migration to another host.
   */
  inHandover: boolean;
}

/** By name, because domstats reports no uuids. libvirt allows no newline in a name. */
export function parseDomstats(output: string): Map<string, DomainStats> {
  const domains = new Map<string, DomainStats>();
  let values = new Map<string, number>();
  let name: string | undefined;
  const finish = (): void => {
    if (name !== undefined) domains.set(name, statsOf(values));
  };
  for (const line of output.split('\n')) {
    const [, heading] = /^Domain: '(.*)'$/.exec(line) ?? [];
    if (heading !== undefined) {
      finish();
      name = heading;
      values = new Map();
      continue;
    }
    const [, key, value] = /^ {2}([^=]+)=(\d+)$/.exec(line) ?? [];
    if (key !== undefined) values.set(key, Number(value));
  }
  finish();
  return domains;
}

function statsOf(values: ReadonlyMap<string, number>): DomainStats {
  const state = states[values.get('state.state') ?? 0] ?? 'unknown';
  const off = state === 'shut-off' ? offReasons[values.get('state.reason') ?? 0] : undefined;
  return {
    state,
    ...(state === 'paused' ? { pause: pauseReasons[values.get('state.reason') ?? 0] ?? 'unknown' } : {}),
    ...(off === undefined ? {} : { off }),
    inHandover: state === 'paused' && reasonsWhileReceived.includes(values.get('state.reason')),
  };
}
