import { dirname, join } from 'node:path';
import type { CopyEntry } from '../../contract/vm/copies.ts';
import type { Host } from '../host.ts';
import type { VmRecord } from '../ports/hypervisor.ts';
import { kvmCopyId, standingOf } from '../store/register/entry.ts';
import { writeAtomically } from '../util/atomicFile.ts';
import { mkdir } from '../util/files.ts';

/** The folder for saved definitions, relative to this host's state folder. */
export const savedFolder = 'outdated-copies';

/**
 * Saves the definition of an outdated copy with its UEFI variables, TPM state and snapshots. Call this before
 * the definition is removed or replaced: the copy's disks may be unreadable without their TPM state.
 */
export async function saveDefinition(host: Host, { uuid, definitionHash }: VmRecord): Promise<void> {
  const { xml, nvram, tpm, snapshots = [] } = await host.hypervisor.content(uuid);
  const folder = join(host.paths.state, savedFolder, `${uuid}-${definitionHash.slice(0, 8)}`);
  const files = [
    ...tpm.map(({ path, bytes }) => ({ path: join('tpm', path), bytes })),
    ...(nvram === undefined ? [] : [{ path: 'nvram.fd', bytes: nvram }]),
    ...snapshots.map((each, index) => ({ path: `${each.kind}-${index + 1}.xml`, bytes: each.xml })),
    { path: 'domain.xml', bytes: xml },
  ];
  for (const { path, bytes } of files) {
    await mkdir(dirname(join(folder, path)), { recursive: true, mode: 0o700 });
    await writeAtomically(join(folder, path), bytes);
  }
  host.log.info({ uuid, folder }, 'saved the definition of an outdated copy');
}

/**
 * Saves this host's definition of the VM if it is that of an outdated copy. Call this before the VM comes to
 * this host, which can have only one definition for each UUID.
 */
export async function saveOutdatedHere(host: Host, entry: CopyEntry | undefined): Promise<void> {
  const vm = entry && (await host.hypervisor.vms()).find(({ uuid }) => uuid === entry.uuid);
  if (vm !== undefined && standingOf(entry, kvmCopyId(vm.spec.copyMark)) === 'outdated')
    await saveDefinition(host, vm);
}
