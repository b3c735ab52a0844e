import { join } from 'node:path';
import { z } from 'zod';
import { vmUuidSchema } from '../../../contract/vm/vm.ts';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, rm } from '../../util/files.ts';
import { namesIn, readIfExists } from '../../util/filesIfThere.ts';
import { parseJson } from '../../util/json.ts';

/**
 * VMs that this host was asked to move, one file per request, until it is done. Requests are lost at a
 * reboot, which is correct: no VM is running then.
 *
 * `evacuate`: move every VM that runs here, to wherever the planner decides. `vm`: move one VM to one host,
 * requested at the time `at` (Unix milliseconds). With the reason `migration`, an admin chose that host.
 */
const requestSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('evacuate'), reason: z.enum(['maintenance', 'shutdown']) }),
  z.object({
    kind: z.literal('vm'),
    uuid: vmUuidSchema,
    to: z.string(),
    reason: z.enum(['failback', 'migration']),
    at: z.number().optional(),
  }),
]);
export type MoveRequest = z.infer<typeof requestSchema>;
export type VmRequest = Extract<MoveRequest, { kind: 'vm' }>;

export const movesFolder = (host: Host): string => join(host.paths.run, 'moves');
const requestFolder = (host: Host): string => join(movesFolder(host), 'requests');
const fileOf = (host: Host, request: MoveRequest): string =>
  join(requestFolder(host), request.kind === 'evacuate' ? 'evacuate' : request.uuid);

const textOf = (request: MoveRequest): string => `${JSON.stringify(request)}\n`;

/** Replaces an earlier request for the same VM, or an earlier `evacuate`. */
export async function addRequest(host: Host, request: MoveRequest): Promise<void> {
  await mkdir(requestFolder(host), { recursive: true, mode: 0o700 });
  await host.exclusively('requests', () => writeAtomically(fileOf(host, request), textOf(request)));
}

/** Ignores files that are not valid requests. */
export async function readRequests(host: Host): Promise<MoveRequest[]> {
  const requests: MoveRequest[] = [];
  for (const name of await namesIn(requestFolder(host))) {
    // A request that is still being written.
    if (name.startsWith('.')) continue;
    const text = (await readIfExists(join(requestFolder(host), name))) ?? '';
    const request = requestSchema.safeParse(parseJson(text)).data;
    if (request !== undefined) requests.push(request);
  }
  return requests;
}

/** Keeps a later request that has replaced this one. */
export async function dropRequest(host: Host, request: MoveRequest): Promise<void> {
  await host.exclusively('requests', async () => {
    if ((await readIfExists(fileOf(host, request))) !== textOf(request)) return;
    await rm(fileOf(host, request), { force: true });
  });
}
