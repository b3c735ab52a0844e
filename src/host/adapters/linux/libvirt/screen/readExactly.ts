import type { Readable } from 'node:stream';

/** The next `length` bytes. Null if the stream ends first. */
export function readExactly(stream: Readable, length: number): Promise<Buffer | null> {
  return new Promise((resolve) => {
    const settle = (bytes: Buffer | null) => {
      stream.off('readable', look);
      for (const event of ends) stream.off(event, stop);
      resolve(bytes);
    };
    const look = () => {
      const bytes = stream.read(length) as Buffer | null;
      if (bytes !== null) settle(bytes.length === length ? bytes : null);
    };
    const stop = () => settle(null);
    stream.on('readable', look);
    for (const event of ends) stream.on(event, stop);
    if (stream.readableEnded || stream.destroyed) stop();
    else look();
  });
}

const ends = ['end', 'close', 'error'] as const;
