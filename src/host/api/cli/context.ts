import type { Readable } from 'node:stream';

/** The streams of a command. */
export interface Terminal {
  input: Readable;
  output: NodeJS.WritableStream;
  error: NodeJS.WritableStream;
}
