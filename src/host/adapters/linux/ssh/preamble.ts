import type { Readable } from 'node:stream';

/** Limit for output before the preamble, such as a banner. */
const maximumNoise = 65_536;

/**
 * Reads up to the first line of the program's own output. What follows stays in the stream. False if that
 * line does not arrive.
 */
export async function skipToPreamble(output: Readable, preamble: string): Promise<boolean> {
  const wanted = Buffer.from(`${preamble}\n`);
  let seen = Buffer.alloc(0);
  return await new Promise((resolve) => {
    const settle = (found: boolean): void => {
      output.off('readable', read);
      output.off('end', onEnd);
      resolve(found);
    };
    const onEnd = (): void => settle(false);
    const read = (): void => {
      for (;;) {
        const chunk = output.read() as Buffer | null;
        if (chunk === null) return;
        seen = Buffer.concat([seen, chunk]);
        const at = seen.indexOf(wanted);
        if (at >= 0) {
          const rest = seen.subarray(at + wanted.length);
          if (rest.length > 0) output.unshift(rest);
          settle(true);
          return;
        }
        if (seen.length > maximumNoise) {
          settle(false);
          return;
        }
      }
    };
    output.on('readable', read);
    output.on('end', onEnd);
  });
}
