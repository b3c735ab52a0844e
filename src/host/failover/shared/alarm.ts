import { z } from 'zod';
import { hostDocuments } from '../../../contract/cluster/documents.ts';
import type { Host } from '../../host.ts';
import type { NamedVm } from '../../store/register/entry.ts';
import { parseJson } from '../../util/json.ts';

interface World {
  engine: Pick<Host['engine'], 'createDocument' | 'documents' | 'removeDocument'>;
  log: Host['log'];
}

const nameOf = hostDocuments.alarm;

const alarmSchema = z.object({ vms: z.array(z.object({ uuid: z.string(), name: z.string() })) });

/** Returns undefined if there is no alarm. Up to release 0.4.1, an alarm is the word "told", and names no VM. */
async function reportedVms({ engine }: World, home: string): Promise<NamedVm[] | undefined> {
  const text = (await engine.documents(nameOf(home))).get(nameOf(home));
  return text === undefined ? undefined : (alarmSchema.safeParse(parseJson(text)).data?.vms ?? []);
}

/**
 * Notes in the cluster that the admins were notified of VMs of `home` being down, and which VMs were named. Whichever
 * host restarts them can then report that too. Never rejects.
 */
export async function raiseAlarm(world: World, home: string, vms: readonly NamedVm[] = []): Promise<void> {
  const { engine, log } = world;
  const create = (all: readonly NamedVm[]): Promise<boolean> =>
    engine.createDocument(nameOf(home), JSON.stringify(alarmSchema.parse({ vms: all })));
  try {
    if (await create(vms)) return;
    const before = (await reportedVms(world, home)) ?? [];
    const added = vms.filter(({ uuid }) => !before.some((vm) => vm.uuid === uuid));
    if (added.length === 0) return;
    await engine.removeDocument(nameOf(home));
    await create([...before, ...added]);
  } catch (error) {
    log.warn({ error, home }, 'cannot record in the cluster which notifications were sent');
  }
}

/**
 * Call this when no VM of `home` is waited for any more. Resolves with the VMs that were reported as down, which need not
 * run, or with undefined if there was no alarm. Never rejects.
 */
export async function endAlarm(world: World, home: string): Promise<NamedVm[] | undefined> {
  try {
    const reported = await reportedVms(world, home);
    if (reported !== undefined) await world.engine.removeDocument(nameOf(home));
    return reported;
  } catch (error) {
    world.log.warn({ error, home }, 'cannot read which notifications were sent');
    return undefined;
  }
}

/** The Linux and VMware hosts that have an alarm. */
export async function alarmedHosts({ engine }: Pick<World, 'engine'>): Promise<Set<string>> {
  const prefix = nameOf('');
  return new Set([...(await engine.documents(prefix)).keys()].map((name) => name.slice(prefix.length)));
}
