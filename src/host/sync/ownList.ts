import { join } from 'node:path';
import { z } from 'zod';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { poll } from '../../copies/poll.ts';
import type { Host } from '../../host.ts';
import { nodeNameOf } from '../../host.ts';
import { hasFlag } from '../../run-files/flags.ts';
import { mkdir } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';

const unsavedSchema = z.object({ format: z.literal(1), vms: z.array(z.string()) });

const pathOf = (host: Host): string => join(host.paths.state, 'unsaved-running.json');

/** UUIDs of VMs that ran here while the run record could not be written. */
const unsavedRunning = async (host: Host): Promise<string[]> =>
  (await readJsonIfExists(pathOf(host), unsavedSchema))?.vms ?? [];

/** The rejoin starts these too. One that another host has may have failed over from another quorum disk. */
export async function unsavedOwnVms(host: Host): Promise<string[]> {
  const unsaved = await unsavedRunning(host);
  if (unsaved.length === 0) return [];
  const self = await nodeNameOf(host);
  const others = await poll(host, 'members', async (name) =>
    name === self
      ? []
      : ((await host.peers.call(name, 'survey', {}, { timeoutMs: 10_000 })).defined ?? unsaved),
  );
  const elsewhere = [...others.answers.values()].flat();
  return unsaved.filter((uuid) => !elsewhere.includes(uuid));
}

/** After each sync. `isRecorded`: it has brought the run record up to date. Never rejects. */
export async function noteUnsavedRunning(host: Host, isRecorded: boolean): Promise<void> {
  try {
    const before = await unsavedRunning(host);
    if (isRecorded && before.length === 0) return;
    if (
      !(await hasFlag(host, 'rejoined')) ||
      (await hasFlag(host, 'shutting-down')) ||
      isAlone(await host.config())
    )
      return;
    const vms = (isRecorded ? [] : await host.hypervisor.vms())
      .filter(({ uuid, state, off }) => isActive(state) || (before.includes(uuid) && off !== 'by-will'))
      .map(({ uuid }) => uuid);
    if (isSameJson(before, vms)) return;
    await mkdir(host.paths.state, { recursive: true, mode: 0o755 });
    await writeStored(pathOf(host), unsavedSchema, { format: 1, vms });
  } catch (error) {
    host.log.info({ error }, 'cannot record on this host which VMs its run record lacks');
  }
}
