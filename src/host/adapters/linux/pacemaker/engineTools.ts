import { readFile } from 'node:fs/promises';
import type { Fencing } from '../../../../contract/cluster/clusterState.ts';
import { attribute, children, parseXml } from '../../../../util/xml.ts';
import type { Runner, RunResult } from '../../../ports/runner.ts';
import { toolFailed } from '../runner/childRunner.ts';
import { withUnnamedFile } from '../runner/unnamedFile.ts';
import { parseCmap } from './corosync/cmap.ts';
import { parseQuorumtool, type Quorum } from './corosync/quorumtool.ts';
import { parseWitnessClient, type WitnessClient } from './corosync/witnessClient.ts';
import { type PacemakerState, parseCrmMon } from './crmMon.ts';
import { parseSbdConfig, parseSbdList, parseSbdTimes, type SbdConfig } from './sbd/sbd.ts';

const toolTimeoutMs = 5000;
const sbdConfigFiles = ['/etc/default/sbd', '/etc/sysconfig/sbd'];
const crmMon = ['crm_mon', '--one-shot', '--output-as=xml', '--include=all'];
const witnessPort = 5403;
const corosyncConfPath = '/etc/corosync/corosync.conf';

export type PoisonPillDisk = { path: string; readable: boolean; slots: { host: string; message: string }[] };

/** The engine's tools, one function per question. They reject with the errors of `Runner`. */
export class EngineTools {
  readonly #runner: Runner;
  readonly #corosyncConf: string;

  constructor(runner: Runner, corosyncConf = corosyncConfPath) {
    this.#runner = runner;
    this.#corosyncConf = corosyncConf;
  }

  run(argv: readonly string[]): Promise<RunResult> {
    return this.#runner.run(argv, { timeoutMs: toolTimeoutMs });
  }

  /** Undefined if this host belongs to no cluster. */
  async corosyncConf(): Promise<string | undefined> {
    return await readIfThere(this.#corosyncConf);
  }

  /** Undefined while Corosync is not running. */
  async cmap(): Promise<Map<string, string> | undefined> {
    const result = await this.run(['corosync-cmapctl']);
    return result.code === 0 ? parseCmap(result.stdout) : undefined;
  }

  /** Undefined while Corosync is not running, and for transports without statistics. */
  async linkStatistics(): Promise<Map<string, string> | undefined> {
    const result = await this.run(['corosync-cmapctl', '-m', 'stats', 'stats.knet']);
    return result.code === 0 ? parseCmap(result.stdout) : undefined;
  }

  async quorum(): Promise<Quorum> {
    const argv = ['corosync-quorumtool', '-s'];
    const result = await this.run(argv);
    // The exit code also depends on quorum. Without this line, the tool did not reach Corosync.
    if (!/^Quorate:/m.test(result.stdout)) throw toolFailed(argv, result);
    return parseQuorumtool(result.stdout);
  }

  async witnessClient(): Promise<WitnessClient> {
    const [status, socket] = await Promise.all([
      this.run(['corosync-qdevice-tool', '-s']),
      this.#tryRun(['ss', '--tcp', '--info', '--numeric', 'state', 'established', `dport = :${witnessPort}`]),
    ]);
    return parseWitnessClient(status.stdout, socket?.stdout ?? '');
  }

  /**
   * Pacemaker's view of this CIB: which nodes are online, what runs where, what failed. Its tools first
   * validate the CIB against a schema, which takes four fifths of their time. Pacemaker has already done
   * that, so we pass them a copy without a schema.
   */
  async pacemaker(cib: string): Promise<PacemakerState> {
    const unchecked = cib.replace(/ validate-with="[^"]*"/, ' validate-with="none"');
    return parseCrmMon(
      await withUnnamedFile(unchecked, async (descriptor) => {
        const argv = ['env', 'CIB_file=/proc/self/fd/3', ...crmMon];
        const result = await this.#runner.run(argv, { timeoutMs: toolTimeoutMs, descriptor });
        // A later Pacemaker may require a schema.
        return result.code === 0
          ? result.stdout
          : await this.#runner.must(crmMon, { timeoutMs: toolTimeoutMs });
      }),
    );
  }

  /** Undefined while Pacemaker is not running. */
  async fenceHistory(): Promise<Fencing['history'] | undefined> {
    const result = await this.run(['stonith_admin', '--history=*', '--verbose', '--output-as=xml']);
    return result.code === 0 ? parseFenceHistory(result.stdout) : undefined;
  }

  /** Undefined if SBD is not configured. */
  async sbdConfig(): Promise<SbdConfig | undefined> {
    for (const path of sbdConfigFiles) {
      const text = await readIfThere(path);
      if (text !== undefined) return parseSbdConfig(text);
    }
    return undefined;
  }

  /**
   * A disk that is missing, hangs or was never initialised counts as unreadable. It must not hide the others.
   */
  async poisonPillDisk(path: string): Promise<PoisonPillDisk> {
    const result = await this.#trySbd(path, 'list');
    return result?.code === 0
      ? { path, readable: true, slots: parseSbdList(result.stdout) }
      : { path, readable: false, slots: [] };
  }

  async poisonPillTimes(device: string): Promise<ReturnType<typeof parseSbdTimes>> {
    const result = await this.#trySbd(device, 'dump');
    return result?.code === 0 ? parseSbdTimes(result.stdout) : {};
  }

  /**
   * Link changes that Corosync has logged since then (Unix milliseconds), in the current boot only: before
   * this host itself went down, Corosync could not tell failed links from hosts that went down at the same
   * time. Undefined if the journal does not answer.
   */
  async linkLog(since: number): Promise<string | undefined> {
    const result = await this.#tryRun([
      'journalctl',
      '--boot',
      '--identifier=corosync',
      `--since=@${Math.floor(since / 1000)}`,
      '--output=short-unix',
      '--no-pager',
      '--quiet',
      '--grep=link: [0-9]+ is ',
    ]);
    // journalctl also exits with 1 if no line matches, but silently.
    const hasAnswered = result?.code === 0 || (result?.code === 1 && result.stderr === '');
    return hasAnswered ? result.stdout : undefined;
  }

  /**
   * Unix milliseconds. Undefined while Pacemaker is not running. systemd uses the same clock as
   * `process.hrtime`.
   */
  async pacemakerStartedAt(): Promise<number | undefined> {
    const property = '--property=ActiveEnterTimestampMonotonic';
    const result = await this.#tryRun(['systemctl', 'show', property, '--value', 'pacemaker.service']);
    const microseconds = Number(result?.stdout.trim());
    if (result?.code !== 0 || !(microseconds > 0)) return undefined;
    return Date.now() - (Number(process.hrtime.bigint() / 1_000_000n) - microseconds / 1000);
  }

  async #trySbd(device: string, command: string): Promise<RunResult | undefined> {
    const options = { timeoutMs: toolTimeoutMs, onStorage: true };
    return await this.#runner.run(['sbd', '-d', device, command], options).catch(() => undefined);
  }

  async #tryRun(argv: readonly string[]): Promise<RunResult | undefined> {
    return await this.run(argv).catch(() => undefined);
  }
}

async function readIfThere(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

type FenceEvent = Fencing['history'][number];

const maximumHistory = 20;

/**
 * Parses `stonith_admin --history=* --verbose --output-as=xml`, newest first. Pacemaker lists the same
 * fencing once per requester.
 */
export function parseFenceHistory(xml: string): FenceEvent[] {
  const result = parseXml(xml, 'pacemaker-result');
  const events = new Map<string, FenceEvent>();
  for (const event of children(result, 'list').flatMap((list) => children(list, 'fence_event'))) {
    const at = parseTime(attribute(event, 'completed'));
    const status = attribute(event, 'status');
    const client = attribute(event, 'client').replace(/\.\d+$/, '');
    const by = attribute(event, 'delegate');
    const entry: FenceEvent = {
      target: attribute(event, 'target'),
      action: attribute(event, 'action'),
      outcome: status === 'success' ? 'success' : status === 'failed' ? 'failed' : 'pending',
      at,
      ...(client === '' ? {} : { client }),
      ...(by === '' ? {} : { by }),
    };
    const key = [entry.target, entry.action, entry.outcome, entry.at].join(' ');
    if (!events.has(key)) events.set(key, entry);
  }
  // A fencing that is still in progress is the newest.
  const when = (event: FenceEvent): number => event.at ?? Number.MAX_SAFE_INTEGER;
  const newestFirst = [...events.values()].sort((a, b) => when(b) - when(a));
  return newestFirst.slice(0, maximumHistory);
}

/** Parses "2026-11-22 17:11:51Z", or with an offset: "… 17:11:51 +01:00". */
function parseTime(text: string): number | undefined {
  const time = Date.parse(text.replace(' ', 'T').replace(' ', ''));
  return Number.isNaN(time) ? undefined : time;
}
