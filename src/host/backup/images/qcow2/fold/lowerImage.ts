import type { Entry } from '../entries.ts';

/** What the upper image has of one block. */
export interface Change {
  block: number;
  entry: Entry;
  /** Its frame, or a cluster in which the subclusters with data are filled. */
  stored: Buffer;
}

/** The image that an overlay is moved into. No call changes how the disk reads through that overlay. */
export interface LowerImage {
  /** Comes first. `size`: of the upper image. */
  begin(upper: { size: number; hasFrames: boolean }, signal: AbortSignal): Promise<void>;
  /** All are of one table. Resolves with the bytes that it has written. */
  put(changes: readonly Change[]): Promise<number>;
  /** Resolves when all that was put is on stable storage, so that the upper image may forget it. */
  commit(): Promise<void>;
  /** After the last commit. It can then take the place of the upper image. */
  finish(): Promise<void>;
}
