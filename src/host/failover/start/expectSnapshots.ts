import { MinimeError } from '../../../contract/errors.ts';
import { verifyDefinition } from '../../cluster/quorum-disk/verifyDefinition.ts';
import type { Host } from '../../host.ts';

/**
 * Stores the snapshots of a VM that the host `from` is about to migrate here, because a migration does not
 * transfer them. They are restored once the VM runs here.
 *
 * The snapshots are part of the signed `definition`, which is absent if the VM has no snapshots. Rejects with
 * `not-permitted` if the definition is not trusted, or belongs to another VM.
 */
export async function expectSnapshots(
  host: Host,
  from: string,
  { uuid, definition: file }: { uuid: string; definition?: string | undefined },
): Promise<void> {
  // An empty list drops any snapshots that an earlier attempt has left.
  if (file === undefined) return await host.hypervisor.snapshots.keep(uuid, []);
  // The result is a string, the reason, if the definition is not trusted.
  const definition = await verifyDefinition(host, from, Buffer.from(file, 'base64'));
  if (typeof definition === 'string') throw refusal(definition);
  if (definition.uuid !== uuid) throw refusal('It is the definition of another VM.');
  await host.hypervisor.snapshots.keep(uuid, definition.content.snapshots ?? []);
}

const refusal = (cause: string): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: 'The snapshots of the VM are not accepted here.',
    cause,
  });
