import { MinimeError } from '../../../contract/errors.ts';
import { verifyDefinition } from '../../cluster/quorum-disk/verifyDefinition.ts';
import type { Host } from '../../host.ts';

/**
 * Stores the snapshots of a VM that `from` is about to move here. They are part of the signed `definition`,
 * which is absent if the VM has none. Rejects with `not-permitted` if it is not the definition of that VM.
 */
export async function expectSnapshots(
  host: Host,
  from: string,
  { uuid, definition: file }: { uuid: string; definition?: string | undefined },
): Promise<void> {
  if (file === undefined) return await host.hypervisor.snapshots.keep(uuid, []);
  // The result is a string, the reason, if the definition is not trusted.
  const definition = await verifyDefinition(host, from, Buffer.from(file, 'base64'));
  const refusal = typeof definition === 'string' ? definition : 'It is the definition of another VM.';
  if (typeof definition === 'string' || definition.uuid !== uuid) {
    throw new MinimeError({
      kind: 'not-permitted',
      message: 'The snapshots of the VM are not accepted here.',
      cause: refusal,
    });
  }
  await host.hypervisor.snapshots.keep(uuid, definition.content.snapshots ?? []);
}
