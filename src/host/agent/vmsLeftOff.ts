import { join } from 'node:path';
import { z } from 'zod';
import { isAlone } from '../../contract/host-api/manifest.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import { isActive } from '../../contract/vm/vm.ts';
import { namesOf } from '../../health/coverage/risk.ts';
import { noteEvent } from '../cluster/history/note.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { hasFlag } from '../cluster/run-files/flags.ts';
import type { Host } from '../host.ts';
import { readJsonIfExists } from '../util/filesIfThere.ts';
import { writeStored } from '../util/storedFile.ts';
import { patienceMs } from './failedAutostarts.ts';

/** UUIDs. `missed`: ran before this boot, and have neither run nor been reported since. */
export const lastRunningSchema = z.object({
  format: z.literal(1),
  bootId: z.string(),
  running: z.array(z.string()),
  missed: z.array(z.string()),
  /** True if this was a single host when it wrote the list. */
  wasAlone: z.boolean().optional(),
  /** The VMs that ran before a boot in a cluster, until the rejoin has dealt with them. */
  awaitRejoin: z.array(z.string()).optional(),
});

/**
 * Nothing starts the VMs without autostart when a single host has lost its power. It is no lasting problem, since they
 * may be meant to stay off.
 */
export function vmsLeftOffReport(host: Host, self: string, vmEvents: () => number): () => Promise<void> {
  const path = join(host.paths.state, 'last-running.json');
  const since = host.clock.elapsed();
  let saved: z.infer<typeof lastRunningSchema> | undefined;
  let isWritten = true;
  let listedAfter: number | undefined;
  const atStart = async (): Promise<z.infer<typeof lastRunningSchema>> => {
    const { bootId } = await host.machine.identity();
    const before = await readJsonIfExists(path, lastRunningSchema);
    const isSingle = isAlone(await host.config());
    const awaitRejoin = before?.awaitRejoin ?? [];
    if (before?.bootId === bootId) {
      if (isSingle && before.wasAlone === false)
        await reportCrashedBeforeShrinking(host, self, before.running);
      if (!isSingle || awaitRejoin.length === 0) return before;
      // The cluster has shrunk to this host before its rejoin, so nothing starts these VMs any more.
      isWritten = false;
      return { ...before, missed: [...before.missed, ...awaitRejoin], awaitRejoin: [] };
    }
    // A cluster restarts them. Its hosts keep the list all the same, since it may shrink just before a boot.
    // A host that grows into a cluster after this boot still owes its report, so the file must say so at once.
    const isUnprotected = before?.wasAlone === true || isSingle;
    const ended = [...(before?.running ?? []), ...awaitRejoin];
    if (ended.length > 0) isWritten = false;
    const missed = before?.missed ?? [];
    return isUnprotected
      ? { format: 1, bootId, running: [], missed: [...ended, ...missed] }
      : { format: 1, bootId, running: [], missed, awaitRejoin: ended };
  };
  return async () => {
    saved ??= await atStart();
    if (saved.awaitRejoin?.length && (await hasFlag(host, 'rejoined'))) {
      saved = { ...saved, awaitRejoin: [] };
      isWritten = false;
    }
    const events = vmEvents();
    if (events === listedAfter && isWritten && saved.missed.length === 0) return;
    const { missed } = saved;
    const vms = await host.hypervisor.vms();
    listedAfter = events;
    const off = vms.filter((vm) => missed.includes(vm.uuid) && !vm.autostart && !isActive(vm.state));
    const isDue = off.length > 0 && host.clock.elapsed() - since >= patienceMs;
    const next = {
      ...saved,
      wasAlone: isAlone(await host.config()),
      // One that has crashed waits for its restart, which a boot forgets.
      running: vms
        .flatMap(({ uuid, state, off }) => (isActive(state) || off === 'crashed' ? uuid : []))
        .sort(),
      missed: isDue ? [] : off.map(({ uuid }) => uuid).sort(),
    };
    if (isWritten && isSameJson(next, saved)) return;
    // Before the write, so that a full disk does not repeat the report.
    [saved, isWritten] = [next, false];
    if (isDue) {
      const title = `${namesOf(off)}: off since ${self} has booted, but running before.`;
      const remedy =
        'Start each that should run, unless another host has it now. To have one start at every boot, run virsh autostart VM.';
      notifyInBackground(host, { kind: 'vms-down', title, lines: [remedy] });
      await noteEvent(host, { kind: 'vm-power', severity: 'warning', host: self, text: title });
    }
    await writeStored(path, lastRunningSchema, next);
    isWritten = true;
  };
}

/**
 * The run record ends with its cluster, so a VM that had crashed and still waited for its restart stays off once its
 * host continues alone. `wanted` has the UUIDs of the VMs that ran or had crashed in the cluster.
 */
async function reportCrashedBeforeShrinking(
  host: Host,
  self: string,
  wanted: readonly string[],
): Promise<void> {
  const vms = await host.hypervisor.vms();
  const crashed = vms.filter(({ uuid, off }) => off === 'crashed' && wanted.includes(uuid));
  if (crashed.length === 0) return;
  const title = `${namesOf(crashed)}: off after a crash from before ${self} became a single host.`;
  const lines = ['Minime does not restart these VMs. Start each that should run.'];
  notifyInBackground(host, { kind: 'vms-down', title, lines });
  await noteEvent(host, { kind: 'vm-power', severity: 'warning', host: self, text: title });
}
