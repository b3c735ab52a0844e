import { createHash } from 'node:crypto';
import { MinimeError } from '../../contract/errors.ts';
import { rememberedAutostart } from '../copies/rememberedAutostart.ts';
import { configOf, type Host } from '../host.ts';
import { type VmContent, type VmRecord } from '../ports/hypervisor.ts';
import { type Definition, decodeDefinition, encodeDefinition } from '../quorum-disk/format.ts';

/** A VM as its replica is started: its snapshots stay behind. The same VM gives the same text, which is then not sent again. */
export async function signedDefinition(
  host: Host,
  { uuid, name, spec, autostart }: VmRecord,
  { snapshots: _snapshots, ...content }: VmContent,
): Promise<string> {
  const { clusterId, nodeName } = await configOf(host);
  const { memory, hugePages, vcpus } = spec;
  const definition = {
    clusterId,
    host: nodeName,
    uuid,
    name,
    savedAt: 0,
    hash: '',
    memory,
    hugePages,
    vcpus,
    autostart: autostart || (await rememberedAutostart(host)).has(uuid),
    content,
  };
  return encodeDefinition(definition, await host.clusterKey()).toString();
}

export const definitionDigest = (signed = ''): string => createHash('sha256').update(signed).digest('hex');

export async function openDefinition(host: Host, uuid: string, signed = ''): Promise<Definition> {
  const verdict = decodeDefinition(Buffer.from(signed), await host.clusterKey());
  if (verdict.state === 'good' && verdict.definition.uuid === uuid) return verdict.definition;
  throw new MinimeError({
    kind: 'not-permitted',
    message: 'The definition of the replica is not trusted.',
    cause: verdict.state === 'good' ? 'It is that of another VM.' : verdict.cause,
    remedy: 'Check that all hosts have the same cluster key.',
  });
}
