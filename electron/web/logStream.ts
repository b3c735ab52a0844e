import pino, { type DestinationStream } from 'pino';

interface Stderr extends DestinationStream {
  isTTY: boolean;
  on(event: 'error', listener: () => void): unknown;
}

/** Pino writes bytes to the descriptor, which a terminal of Windows reads in its code page, not as UTF-8. */
export function logStream(stderr: Stderr = process.stderr): DestinationStream {
  if (process.platform !== 'win32' || !stderr.isTTY) return pino.destination(2);
  // The console still has to close its connections when the terminal is gone.
  stderr.on('error', () => undefined);
  return stderr;
}
