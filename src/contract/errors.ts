import { z } from 'zod';

/** What went wrong. Code must branch only on this, never on the texts, which are for the admin. */
export const errorKinds = [
  'unreachable',
  'auth-failed',
  'host-key-unknown',
  'host-key-changed',
  'not-permitted',
  'timeout',
  'cancelled',
  'invalid-input',
  'conflict',
  'not-found',
  'unsupported',
  'protocol-mismatch',
  'tool-failed',
  'storage',
  'busy',
  'internal',
] as const;

export const errorInfoSchema = z.object({
  /** What programs should go by. `tool-failed` also stands for a kind of a newer version. */
  kind: z.enum(errorKinds).catch('tool-failed'),
  /** What happened, in one sentence. */
  message: z.string(),
  /** The host where it happened, by the name that the admin knows. */
  host: z.string().optional(),
  /** Why it happened, if known. */
  cause: z.string().optional(),
  /** What the admin can do about it. */
  remedy: z.string().optional(),
  /** Further details for "copy details", such as tool output. Never contains a secret. */
  details: z.string().optional(),
});

export type ErrorKind = (typeof errorKinds)[number];
export type ErrorInfo = z.infer<typeof errorInfoSchema>;

/**
 * The only error type that crosses layers. Anything else that is thrown is a defect and becomes `internal`.
 */
export class MinimeError extends Error {
  readonly info: ErrorInfo;

  constructor(info: ErrorInfo, options?: { cause?: unknown }) {
    super(info.message, options);
    this.name = 'MinimeError';
    this.info = info;
  }

  get kind(): ErrorKind {
    return this.info.kind;
  }
}

/** Codes by which the operating system reports a disk that is full, read-only or broken. */
const diskErrors: ReadonlySet<unknown> = new Set(['ENOSPC', 'EDQUOT', 'EROFS', 'EIO']);

/**
 * Converts anything thrown into an `ErrorInfo`. An aborted signal becomes `cancelled`, a disk error `storage`.
 * Anything else that is not a `MinimeError` is reported as a defect.
 */
export function toErrorInfo(thrown: unknown, context: { host?: string } = {}): ErrorInfo {
  if (thrown instanceof MinimeError) {
    return context.host !== undefined && thrown.info.host === undefined
      ? { ...thrown.info, host: context.host }
      : thrown.info;
  }
  if (thrown instanceof Error && thrown.name === 'AbortError') {
    return { kind: 'cancelled', message: 'The operation was cancelled.', ...context };
  }
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  if ('code' in error && diskErrors.has(error.code)) {
    return {
      kind: 'storage',
      message: `A disk reported an error: ${error.message}.`,
      remedy: 'Check its free space, the storage and the kernel log.',
      ...context,
    };
  }
  return {
    kind: 'internal',
    message: `An unexpected error occurred: ${error.message}`,
    remedy: 'Copy the details and report them; this is a defect in Minime.',
    ...(error.stack === undefined ? {} : { details: error.stack }),
    ...context,
  };
}
