import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { readStored, replaceStored } from '../../../contract/stored/stored.ts';
import { passedDeviceSchema } from '../../../contract/vm/passedDevice.ts';
import { vmUuidSchema } from '../../../contract/vm/vm.ts';
import type { VmContent } from '../../ports/hypervisor.ts';
import { parseJson } from '../../util/json.ts';
import { ParseCache } from '../../util/parseCache.ts';

/**
 * A definition as stored on a quorum disk: one JSON document with an HMAC-SHA256 over everything else in it.
 * Anyone who can write to the shared storage but lacks the cluster key can neither create nor change a
 * definition, nor pass off the definition of one VM, host or cluster as that of another.
 *
 * The XML comes from `virsh dumpxml --inactive --security-info`. `virsh define` accepts it on any host, and
 * it includes the passwords of graphical consoles, which would otherwise be lost.
 */
const bodySchema = z.object({
  format: z.literal(1),
  clusterId: z.string(),
  /** Node name of the VM's home host. */
  host: z.string(),
  uuid: vmUuidSchema,
  name: z.string(),
  /** Unix milliseconds. */
  savedAt: z.number().int().nonnegative(),
  hash: z.string(),
  /** Bytes. */
  memory: z.number().int().nonnegative(),
  /** As in `VmSpec`. */
  hugePages: z.literal(true).optional(),
  vcpus: z.number().int().positive(),
  autostart: z.boolean(),
  xml: z.string(),
  /** gzip, base64. */
  nvram: z.base64().nullable(),
  tpm: z.array(
    z.object({
      path: z.string().regex(/^(?!\/)(?!(?:.*\/)?\.\.(?:\/|$)).+$/, 'a relative path without ".."'),
      data: z.base64(),
    }),
  ),
  snapshots: z.array(z.object({ kind: z.enum(['snapshot', 'checkpoint']), data: z.base64() })),
  devices: z.array(passedDeviceSchema).optional(),
});
/** Keeps what this version does not know, because the signature covers it. */
const signedSchema = z.looseObject({ hmac: z.string().regex(/^[0-9a-f]{64}$/) });

type Body = z.infer<typeof bodySchema>;

export interface Definition extends Omit<Body, 'format' | 'xml' | 'nvram' | 'tpm' | 'snapshots' | 'devices'> {
  content: VmContent;
}

export type Verdict =
  /** `file`: the bytes that were decoded. They may contain more, from a newer version of the host program. */
  | { state: 'good'; definition: Definition; file: Buffer }
  | { state: 'tampered' | 'unreadable'; cause: string; isNewer?: true };

/** More than any state file needs. We only unpack signed data, so this protects us from our own mistakes. */
const maximumUnpacked = 80 * 1024 * 1024;

/** `before`: a file with a valid signature that this one replaces. Its unknown fields are kept. */
export function encodeDefinition(definition: Definition, key: Buffer, before?: Buffer): Buffer {
  const { content, ...rest } = definition;
  const body: Body = {
    format: 1,
    ...rest,
    xml: content.xml,
    nvram: content.nvram === undefined ? null : pack(content.nvram),
    tpm: content.tpm.map(({ path, bytes }) => ({ path, data: pack(bytes) })),
    snapshots: (content.snapshots ?? []).map((each) => ({
      kind: each.kind,
      data: pack(Buffer.from(each.xml)),
    })),
    devices: content.devices,
  };
  const { hmac: _, ...old } =
    before === undefined ? { hmac: '' } : signedSchema.parse(parseJson(before.toString('utf8')));
  const whole = replaceStored(old, bodySchema, body, `The definition of ${definition.name}`) as object;
  return Buffer.from(`${JSON.stringify({ ...whole, hmac: sign(whole, key).toString('hex') })}\n`);
}

const known = new ParseCache<Verdict>();

/** Never throws: returns the definition, or the reason why it is not valid. */
export function decodeDefinition(bytes: Buffer, key: Buffer): Verdict {
  const text = bytes.toString('utf8');
  return known.of(`${key.toString('base64')} ${text}`, () => decode(bytes, text, key));
}

function decode(bytes: Buffer, text: string, key: Buffer): Verdict {
  const signed = signedSchema.safeParse(parseJson(text));
  if (!signed.success) return { state: 'unreadable', cause: 'It is cut short or damaged.' };
  const { hmac, ...body } = signed.data;
  if (!timingSafeEqual(Buffer.from(hmac, 'hex'), sign(body, key))) {
    return { state: 'tampered', cause: 'Its signature was not made with the key of this cluster.' };
  }
  const parsed = readStored(body, bodySchema);
  if (parsed.state === 'newer')
    return { state: 'unreadable', cause: `It was written by a newer Minime. ${parsed.cause}`, isNewer: true };
  if (parsed.state !== 'good')
    return { state: 'unreadable', cause: 'It was written by an incompatible version of the host program.' };
  const { format: _, xml, nvram, tpm, snapshots, devices, ...rest } = parsed.value;
  try {
    const content: VmContent = {
      xml,
      tpm: tpm.map(({ path, data }) => ({ path, bytes: unpack(data) })),
      ...(nvram === null ? {} : { nvram: unpack(nvram) }),
      ...(snapshots.length === 0
        ? {}
        : { snapshots: snapshots.map(({ kind, data }) => ({ kind, xml: unpack(data).toString('utf8') })) }),
      devices,
    };
    return { state: 'good', definition: { ...rest, content }, file: bytes };
  } catch (error) {
    return {
      state: 'unreadable',
      cause: `Its NVRAM, TPM state or snapshots cannot be unpacked: ${String(error)}`,
    };
  }
}

const pack = (bytes: Buffer): string => gzipSync(bytes).toString('base64');
const unpack = (text: string): Buffer =>
  gunzipSync(Buffer.from(text, 'base64'), { maxOutputLength: maximumUnpacked });

const sign = (body: object, key: Buffer): Buffer =>
  createHmac('sha256', key).update(canonical(body)).digest();

/**
 * Identifies what a definition requires of a host. Leaves out UEFI variables and TPM state, which guests
 * write to all the time.
 */
export const fingerprint = ({ content }: Pick<Definition, 'content'>): string =>
  createHash('sha256').update(content.xml).digest('hex');

/** The same value always gives the same text, whatever the order of its keys. */
export function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  let text = '';
  for (const key of Object.keys(value).sort()) {
    const item = (value as Record<string, unknown>)[key];
    // JSON drops what is undefined, so the reader would not sign it.
    if (item !== undefined) text += `${text && ','}${JSON.stringify(key)}:${canonical(item)}`;
  }
  return `{${text}}`;
}
