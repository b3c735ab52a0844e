import { createHmac } from 'node:crypto';
import {
  closeSync,
  constants,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import type { Beat } from '../../../../contract/cluster/heartbeats.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { portSettings, serialPorts } from '../../../../provision/serialPorts.ts';
import { pause } from '../../../../util/time.ts';
import { systemClock } from '../../../ports/clock.ts';
import type { Runner } from '../../../ports/runner.ts';
import { monotonicMs, type View } from './view.ts';

export interface Cable extends Signer {
  self: string;
  peer: string;
  port: string;
  /** Where its view goes. */
  folder: string;
  countVms: () => Promise<number>;
}

const beatMs = 1000;
/** A USB adapter may be plugged in again. */
const reopenMs = 5000;

/** Sends this host's beat through a cable, and notes what the other end sends, until `signal` is aborted. Never rejects. */
export async function carryCable(runner: Runner, cable: Cable, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    let port: number | undefined;
    try {
      port = await openPort(runner, cable.port);
      await exchange(port, cable, signal);
    } catch (error) {
      const { message, cause } = toErrorInfo(error);
      const problem = cause === undefined ? message : `${message} ${cause}`;
      for (let waited = 0; waited < reopenMs && !signal.aborted; waited += beatMs) {
        show(cable, { problem });
        await pause(systemClock, beatMs, { signal });
      }
    } finally {
      if (port !== undefined) closeSync(port);
    }
  }
}

/** The port may have become a console since deployment. Lines sent to a login prompt would be taken for names. */
async function openPort(runner: Runner, path: string): Promise<number> {
  const [found] = await serialPorts((...argv) => runner.must(argv), path);
  if (found === undefined) throw new Error(`${path} does not exist.`);
  if (found.usedBy !== undefined) throw new Error(`${path} is ${found.usedBy}.`);
  await runner.must(['stty', '--file', path, ...portSettings]);
  return openSync(path, constants.O_RDWR | constants.O_NOCTTY | constants.O_NONBLOCK);
}

async function exchange(port: number, cable: Cable, signal: AbortSignal): Promise<void> {
  const seen = { since: monotonicMs(), hasMoved: false, text: '' };
  // What has waited in the port may be from a host that is dead by now.
  received(port);
  let rest = '';
  while (!signal.aborted) {
    const line = lineOf(cable, cable.self, { at: Date.now(), vms: await cable.countVms() });
    unlessBlocked(() => writeSync(port, line));
    const lines = `${rest}${received(port)}`.split('\n');
    rest = (lines.pop() ?? '').slice(-longestLine);
    const text = lines.map((one) => textIn(cable, cable.peer, one)).findLast((one) => one !== undefined);
    if (text !== undefined && text !== seen.text)
      Object.assign(seen, { since: monotonicMs(), hasMoved: true, text });
    show(cable, seen);
    await pause(systemClock, beatMs, { signal });
  }
}

const buffer = Buffer.alloc(16 * 1024);

const received = (port: number): string =>
  buffer.toString(
    'latin1',
    0,
    unlessBlocked(() => readSync(port, buffer)),
  );

/** Nothing has arrived, or nobody takes what is sent. */
function unlessBlocked(transfer: () => number): number {
  try {
    return transfer();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return 0;
    throw error;
  }
}

function show({ folder, port, self, peer }: Cable, seen: View['hosts'][string]): void {
  const view: View = { via: 'serial', place: port, self, at: monotonicMs(), hosts: { [peer]: seen } };
  const path = join(folder, basename(port));
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(`${path}.new`, JSON.stringify(view));
    renameSync(`${path}.new`, `${path}.json`);
  } catch {
    // The last view grows old, and the cable is then shown as unreadable.
  }
}

interface Signer {
  clusterId: string;
  key: Buffer;
}

/** A beat takes 120 characters. Anything longer is noise. */
const longestLine = 512;

const signatureOf = ({ clusterId, key }: Signer, host: string, text: string): string =>
  createHmac('sha256', key).update(`minime heartbeat 1 serial ${clusterId} ${host}\n${text}`).digest('hex');

/** Begins with a line break, so that noise before it cannot spoil it. */
export function lineOf(signer: Signer, host: string, beat: Beat): string {
  const text = JSON.stringify(beat);
  return `\n${signatureOf(signer, host, text)} ${text}\n`;
}

/** The beat in a line. Undefined unless `host` signed it: a port that echoes returns this host's own lines. */
export function textIn(signer: Signer, host: string, line: string): string | undefined {
  const [, signature, text = ''] = /^(\w{64}) (.*)$/.exec(line) ?? [];
  return signature === signatureOf(signer, host, text) ? text : undefined;
}
