import type { Host } from '../../host.ts';
import { type Definition, decodeDefinition } from './format.ts';

/** The definition, or why it does not belong to `home` or to this cluster. */
export async function verifyDefinition(
  host: Host,
  home: string,
  bytes: Buffer,
): Promise<Definition | string> {
  const [key, config] = await Promise.all([host.clusterKey(), host.config()]);
  const verdict = decodeDefinition(bytes, key);
  if (verdict.state !== 'good') return verdict.cause;
  const { definition } = verdict;
  if (definition.host !== home) return `It is the definition of a VM of ${definition.host}, not of ${home}.`;
  if (definition.clusterId !== config?.clusterId) return 'It is the definition of a VM of another cluster.';
  return definition;
}
