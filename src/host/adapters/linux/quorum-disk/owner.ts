import { z } from 'zod';
import { readStored } from '../../../../contract/stored/stored.ts';
import { parseJson } from '../../../util/json.ts';

/** The owner of the disk. Written once, on the first mount, and compared on every later mount. */
export const ownerSchema = z.object({ format: z.literal(1), clusterId: z.string(), home: z.string() });
export type Owner = z.infer<typeof ownerSchema>;

/**
 * Why the disk belongs to someone else, as a sentence. Undefined if it belongs to `expected`. `text`: content
 * of the owner file, undefined if there is none.
 */
export function foreignOwner(
  text: string | undefined,
  expected: Owner,
  hasDefinitions: boolean,
): string | undefined {
  if (text === undefined) {
    return hasDefinitions ? 'It holds definitions, but nothing on it says whose they are.' : undefined;
  }
  const owner = readStored(parseJson(text), ownerSchema);
  if (owner.state === 'newer') return `It was set up by a newer Minime, and is left alone. ${owner.cause}`;
  if (owner.state !== 'good') return 'What it says about its owner cannot be understood.';
  const { clusterId, home } = owner.value;
  if (clusterId !== expected.clusterId) return `It belongs to another cluster (${clusterId}).`;
  return home === expected.home ? undefined : `It is the quorum disk of ${home}.`;
}
