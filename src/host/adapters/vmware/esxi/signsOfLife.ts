import { connect } from 'node:net';
import { z } from 'zod';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { VmwareAddress } from '../../../../contract/vmware/vmwareAddress.ts';
import { timeLimit } from '../../../../util/timeLimit.ts';
import type { Runner } from '../../../ports/runner.ts';

/** `card`: the interface, which a link-local address needs. Rejects if `ping` cannot run: that says nothing about the address. */
async function answersPing(runner: Runner, address: string, card?: string): Promise<boolean> {
  const argv = [
    'ping',
    '-n',
    '-q',
    '-c',
    '2',
    '-i',
    '0.3',
    '-W',
    '1',
    ...(card === undefined ? [] : ['-I', card]),
  ];
  const result = await runner.run([...argv, address], { timeoutMs: 5000 }).catch((error: unknown) => {
    if (toErrorInfo(error).kind !== 'timeout') throw error;
    return undefined;
  });
  return result?.code === 0;
}

/** Does not log in, so it also counts a host that would refuse us. */
const greets = (host: string, port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({ host, port });
    const limit = timeLimit(5000, () => socket.destroy());
    socket.on('error', () => undefined);
    socket.once('data', () => socket.destroy());
    socket.once('close', () => {
      limit.cancel();
      resolve(socket.bytesRead > 0);
    });
  });

export async function signsOfLife(
  runner: Runner,
  { address, sshPort }: VmwareAddress,
): Promise<{ ssh: boolean; ping: boolean }> {
  const greeting = greets(address, sshPort);
  const pinging = answersPing(runner, address).catch(async (error: unknown) => {
    if (await greeting) return false;
    throw error;
  });
  const [ssh, ping] = await Promise.all([greeting, pinging]);
  return { ssh, ping };
}

const hop = z.object({ gateway: z.string().optional(), dev: z.string().optional() });
const routesSchema = z.array(hop.extend({ nexthops: z.array(hop).default([]) }));

export async function reachesGateway(runner: Runner): Promise<boolean> {
  const lists = await Promise.all(
    ['-4', '-6'].map((family) => runner.run(['ip', family, '-json', 'route', 'show', 'default'])),
  );
  const pings = lists
    .flatMap(({ stdout }) => routesSchema.parse(JSON.parse(stdout.trim() || '[]')))
    .flatMap((route) => [route, ...route.nexthops])
    .flatMap(({ gateway, dev }) => (gateway === undefined ? [] : [answersPing(runner, gateway, dev)]));
  return pings.length === 0 || (await Promise.all(pings)).includes(true);
}
