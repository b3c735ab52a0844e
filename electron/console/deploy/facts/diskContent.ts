import { MinimeError } from '../../../../src/contract/errors.ts';
import type { Signature } from '../../../../src/contract/host-api/blockDevice.ts';
import { readSignatures, signaturesCommand, UNREADABLE } from '../../../../src/provision/blockDevices.ts';
import { hashStartCommand, readStartCommand } from '../../../../src/provision/directIo.ts';
import type { Probe } from './probe.ts';

/** An empty disk gets formatted. So every function here rejects with `storage` unless it has read all that it needs. */

const unreadable = ({ label: host }: Probe, path: string, said: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    host,
    message: `${path} cannot be read on ${host}, so its content is unknown.`,
    cause: said.trim().slice(-500) || 'The read gave no complete answer.',
    remedy: 'Check the connection to the storage and the kernel log (journalctl -k), then try again.',
  });

/** The first bytes of a device, past the cache. */
export async function startOf(probe: Probe, device: string, bytes: number): Promise<Buffer> {
  const { code, stdout, stderr } = await probe.exec(...readStartCommand(device, bytes));
  const start = Buffer.from(stdout, 'hex');
  if (code !== 0 || start.length !== bytes) throw unreadable(probe, device, stderr);
  return start;
}

export async function hashOfStart(probe: Probe, device: string, bytes: number): Promise<string> {
  const { code, stdout, stderr } = await probe.exec(...hashStartCommand(device, bytes));
  const hash = /^[\da-f]{64}\b/.exec(stdout)?.[0];
  if (code !== 0 || hash === undefined) throw unreadable(probe, device, stderr);
  return hash;
}

/** What a device or file holds. Undefined if it is empty. */
export async function signatureOf(probe: Probe, path: string): Promise<Signature | undefined> {
  const { code, stdout, stderr } = await probe.exec(...signaturesCommand([path]));
  const signature = readSignatures(stdout).get(path);
  if (code !== 0 || signature?.type === UNREADABLE) throw unreadable(probe, path, stderr);
  return signature;
}
