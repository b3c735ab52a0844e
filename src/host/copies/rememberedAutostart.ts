import { join } from 'node:path';
import { z } from 'zod';
import { MinimeError } from '../../contract/errors.ts';
import { NewerError, readStored } from '../../contract/stored/stored.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import type { Host } from '../host.ts';
import { mkdir } from '../util/files.ts';
import { readIfExists } from '../util/filesIfThere.ts';
import { parseJson } from '../util/json.ts';
import { writeStored } from '../util/storedFile.ts';

/**
 * The file lists the VMs whose autostart was on, as names by UUID. The hypervisor's autostart is switched off
 * in a cluster, because it would start a VM that has failed over or was restored elsewhere. Instead, the
 * rejoin starts the VMs in this file.
 */
const rememberedSchema = z.object({ format: z.literal(1), vms: z.record(z.string(), z.string()) });
const pathOf = (host: Host): string => join(host.paths.state, 'autostart.json');

/** Returns the VMs that Minime starts because the hypervisor's autostart was on, as names by UUID. */
export async function rememberedAutostart(host: Host): Promise<Map<string, string>> {
  const text = await readIfExists(pathOf(host));
  if (text === undefined) return new Map();
  const found = readStored(parseJson(text), rememberedSchema);
  if (found.state === 'good') return new Map(Object.entries(found.value.vms));
  if (found.state === 'newer') throw new NewerError(pathOf(host), found.cause);
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${pathOf(host)} cannot be understood.`,
    cause: 'It is damaged, or was changed by hand.',
    remedy: 'Remove it, and switch autostart on again for the VMs that should have it.',
  });
}

/**
 * True if the VM's autostart is remembered, for a definition that is about to be saved. An unreadable file
 * counts as no autostart: a definition that lacks only this flag is far better than an old one, or none.
 */
export const hasRememberedAutostart = (host: Host, uuid: string): Promise<boolean> =>
  rememberedAutostart(host).then(
    (vms) => vms.has(uuid),
    (error: unknown) => {
      host.log.warn({ error, uuid }, 'cannot read the autostart of a VM; its definition has none');
      return false;
    },
  );

export async function changeRemembered(
  host: Host,
  change: (vms: ReadonlyMap<string, string>) => ReadonlyMap<string, string>,
): Promise<void> {
  await host.exclusively('autostart', async () => {
    const before = await rememberedAutostart(host);
    const after = change(before);
    if (isSameJson(contentOf(before), contentOf(after))) return;
    await mkdir(host.paths.state, { recursive: true, mode: 0o755 });
    await writeStored(pathOf(host), rememberedSchema, contentOf(after));
  });
}

const contentOf = (vms: ReadonlyMap<string, string>): z.infer<typeof rememberedSchema> => ({
  format: 1,
  vms: Object.fromEntries([...vms].sort(([a], [b]) => (a < b ? -1 : 1))),
});

/** Remembers a VM that came from another host, where its autostart was on. */
export const rememberAutostart = (host: Host, uuid: string, name: string): Promise<void> =>
  changeRemembered(host, (known) => new Map([...known, [uuid, name]]));
