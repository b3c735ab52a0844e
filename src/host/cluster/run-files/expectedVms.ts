import { join } from 'node:path';
import { z } from 'zod';
import { MinimeError } from '../../../contract/errors.ts';
import { vmUuidSchema } from '../../../contract/vm/vm.ts';
import type { Host } from '../../host.ts';
import { selfTestPrefix } from '../../ports/selfTests.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rename } from '../../util/files.ts';
import { namesIn, readJsonIfExists } from '../../util/filesIfThere.ts';
import { hasFlag } from './flags.ts';
import { mustNotTestWatchdog } from './watchdogTest.ts';

/**
 * Time for libvirt on the other host to begin the migration. It needs an SSH connection and a few calls, on
 * hosts that are busy.
 */
const expectedForMs = 2 * 60_000;
const askTimeoutMs = 20_000;

export interface ExpectedVm {
  uuid: string;
  name: string;
}

const noteSchema = z.object({ uuid: vmUuidSchema, name: z.string(), from: z.string(), until: z.number() });

const folderOf = (host: Host): string => join(host.paths.run, 'expect');
const pathOf = (host: Host, uuid: string): string => join(folderOf(host), `${uuid}.json`);

/**
 * Allows `from` to migrate this VM here, once, within the next two minutes. The request may come from another
 * host that uses the key of `from`. So this host connects to `from` at its own address, and asks whether it
 * is moving the VM here. Rejects with `not-permitted` if it is not, or if this host is shutting down.
 */
export async function expectVm(host: Host, from: string, { uuid, name }: ExpectedVm): Promise<void> {
  if (await hasFlag(host, 'shutting-down')) {
    throw new MinimeError({
      kind: 'not-permitted',
      message: `${name} cannot move here: this host is shutting down.`,
    });
  }
  const { leaving } = await host.peers.call(from, 'vm.leaving', { uuid }, { timeoutMs: askTimeoutMs });
  if (!leaving) {
    host.log.warn({ from, uuid }, 'refused a migration: the source host reports none');
    throw new MinimeError({
      kind: 'not-permitted',
      message: `${name} is not expected here.`,
      cause: `${from} says that it is not moving this VM here.`,
    });
  }
  await mustNotTestWatchdog(host, name);
  const note = { uuid, name, from, until: host.clock.now() + expectedForMs };
  await writeUntilReboot(pathOf(host, uuid), JSON.stringify(note), 0o700);
}

/** Permissions that are still valid. An expired one stays until the VM gets another: there is one file per VM. */
async function validNotes(host: Host): Promise<z.infer<typeof noteSchema>[]> {
  const found: z.infer<typeof noteSchema>[] = [];
  for (const file of await namesIn(folderOf(host))) {
    const note = await readJsonIfExists(join(folderOf(host), file), noteSchema);
    if (note !== undefined && note.until > host.clock.now()) found.push(note);
  }
  return found;
}

/** VMs that `from` may migrate here now. */
export const expectedFrom = async (host: Host, from: string): Promise<ExpectedVm[]> =>
  (await validNotes(host)).flatMap((note) =>
    note.from === from ? [{ uuid: note.uuid, name: note.name }] : [],
  );

/** True while another host may migrate a real VM here. */
export const expectsVm = async (host: Host): Promise<boolean> =>
  (await validNotes(host)).some(({ uuid }) => !uuid.startsWith(selfTestPrefix.uuid));

/** Uses up the permission. True for only one of several concurrent callers. */
export async function takeExpected(host: Host, from: string, uuid: string): Promise<boolean> {
  if (!(await expectedFrom(host, from)).some((vm) => vm.uuid === uuid)) return false;
  try {
    // A rename succeeds only once, whereas several callers could remove the file. The last permission used
    // stays in this file.
    await rename(pathOf(host, uuid), join(host.paths.run, 'expected-last.json'));
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}
