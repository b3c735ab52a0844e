import { createHash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { MinimeError } from '../../contract/errors.ts';
import { disksIn, pathOf } from '../adapters/linux/libvirt/definitions/disk.ts';
import { type Definition, decodeDefinition, encodeDefinition } from '../cluster/quorum-disk/format.ts';
import { seal, unseal } from '../cluster/quorum-disk/signed.ts';
import { hasRememberedAutostart } from '../copies/rememberedAutostart.ts';
import { configOf, type Host } from '../host.ts';
import { type VmContent, type VmRecord } from '../ports/hypervisor.ts';
import { diskTargetSchema, type Held, heldSchema, type LocalDiskFile } from './records.ts';

/*
 * Signs and checks the definition that is stored with a replica. The sender signs it with the cluster key.
 * The receiver, and each start of the replica, open it. VMs on KVM come first, then VMs on ESXi.
 */

/**
 * Returns the signed definition with which the replica of a VM is started. It leaves out the VM's snapshots.
 * `savedAt` and `hash` are constant, so that an unchanged VM gives the same text, which a pass need not send
 * again.
 */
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
    autostart: autostart || (await hasRememberedAutostart(host, uuid)),
    content,
  };
  return encodeDefinition(definition, await host.clusterKey()).toString();
}

/**
 * Returns the digest by which a sender sees whether the receiver has the present definition. A new replica
 * has no definition yet, and gets the digest of the empty text, which matches no definition.
 */
export const definitionDigest = (signed = ''): string => createHash('sha256').update(signed).digest('hex');

/**
 * Decodes a signed definition. Rejects unless its signature is valid and it belongs to this VM. The record of
 * a replica may lack its definition, which is refused like a damaged one.
 */
export async function openDefinition(host: Host, uuid: string, signed = ''): Promise<Definition> {
  const verdict = decodeDefinition(Buffer.from(signed), await host.clusterKey());
  if (verdict.state !== 'good') throw untrusted(verdict.cause);
  if (verdict.definition.uuid !== uuid) throw untrusted();
  return verdict.definition;
}

const untrusted = (cause = 'It is that of another VM.'): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: 'The definition of the replica is not trusted.',
    cause,
    remedy: 'Check that all hosts have the same cluster key.',
  });

const vmwareSchema = z.object({
  format: z.literal(1),
  uuid: z.string(),
  name: z.string(),
  vmware: heldSchema.shape.vmware.unwrap(),
  /** The paths matter only if a Linux host stores the replica. */
  disks: z.array(z.object({ target: diskTargetSchema, path: z.string() })),
  /** The VM's files, named as in a restore point. Each is compressed with gzip and encoded in base64. */
  files: z.record(z.string(), z.string()),
});
export type VmwareDefinition = Omit<z.infer<typeof vmwareSchema>, 'format' | 'files'> & {
  files: ReadonlyMap<string, Buffer>;
};

export async function signedVmwareDefinition(
  host: Host,
  { files, ...rest }: VmwareDefinition,
): Promise<string> {
  const packed = Object.fromEntries(
    [...files].map(([path, bytes]) => [path, gzipSync(bytes).toString('base64')]),
  );
  return seal('vmware-vm', { format: 1, ...rest, files: packed }, await host.clusterKey());
}

/** Does for a VM on ESXi what `openDefinition` does for one on KVM. */
export async function openVmwareDefinition(host: Host, uuid: string, signed = ''): Promise<VmwareDefinition> {
  const opened = unseal('vmware-vm', signed, await host.clusterKey());
  if (opened.state !== 'good') throw untrusted(opened.cause);
  const { files, ...rest } = vmwareSchema.parse(opened.body);
  if (rest.uuid !== uuid) throw untrusted();
  return {
    ...rest,
    files: new Map(
      Object.entries(files).map(([path, text]) => [path, gunzipSync(Buffer.from(text, 'base64'))]),
    ),
  };
}

/** Returns what a receiver needs from a signed definition, whether the VM is on KVM or on ESXi. */
export async function definedDisks(
  host: Host,
  uuid: string,
  signed = '',
): Promise<Pick<Held, 'name' | 'vmware'> & { disks: LocalDiskFile[] }> {
  // The output of `seal` begins like this, and only the definition of a VM on ESXi is made with `seal`.
  const isOfVmware = signed.startsWith('{"body":');
  if (isOfVmware) return await openVmwareDefinition(host, uuid, signed);
  const { name, content } = await openDefinition(host, uuid, signed);
  return {
    name,
    // A disk on the network gets an empty path. It stays in the list, so that the receiver refuses the pass.
    disks: disksIn(content.xml).flatMap(({ device, target, source }) =>
      device === 'disk' && source !== undefined ? { target, path: pathOf(source) ?? '' } : [],
    ),
  };
}
