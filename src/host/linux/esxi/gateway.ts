import { z } from 'zod';
import type { Runner } from '../../ports/runner.ts';

/** `card`: the interface, which a link-local address needs. Never rejects. */
export async function answersPing(runner: Runner, address: string, card?: string): Promise<boolean> {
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
  const result = await runner.run([...argv, address], { timeoutMs: 5000 }).catch(() => undefined);
  return result?.code === 0;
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
