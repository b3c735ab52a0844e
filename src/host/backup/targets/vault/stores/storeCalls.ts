import { z } from 'zod';
import { MiB } from '../../../../../util/units.ts';

/** Of an object, in one message. */
export const messageBytes = MiB;
export const listedAtOnce = 1000;

const count = z.number().int().nonnegative();
const nothing = z.object({});
const key = z.object({ key: z.string().max(500) });
const bytes = z.object({
  bytes: z.custom<Buffer>((value) => Buffer.isBuffer(value) && value.length <= messageBytes),
});
const granted = z.object({ isDone: z.boolean() });

/** `ObjectStore` between a host and `vmcl backup serve --vault`, or a host with a USB disk. Calls may be added, but not changed. */
export const storeCalls = {
  'store.now': {
    params: nothing,
    result: z.object({ now: z.number(), disk: z.string().max(36).optional() }),
  },
  /** Gathers the content of the next `put`. */
  'store.gather': { params: bytes.extend({ at: count }), result: nothing },
  'store.put': { params: key.extend({ length: count, lockUntil: count.optional() }), result: nothing },
  'store.get': { params: key.extend({ start: count, length: count.max(messageBytes) }), result: bytes },
  /** `next`: continues a listing. Absent after its last page. */
  'store.list': {
    params: z.object({ prefix: z.string().max(500), next: count.optional() }),
    result: z.object({
      objects: z
        .array(key.extend({ bytes: count, etag: z.string().max(100), at: z.number() }))
        .max(listedAtOnce),
      next: count.optional(),
    }),
  },
  'store.lockedUntil': { params: key, result: z.object({ until: count }) },
  'store.setLock': { params: key.extend({ until: count }), result: granted },
  'store.remove': { params: key, result: granted },
} as const;
