import pino, { type DestinationStream, type Logger } from 'pino';
import { printable } from '../../src/contract/printable.ts';

/** Both shells log through this. */
export const consoleLogger = (stream: DestinationStream): Logger =>
  pino(
    { name: 'minime', level: process.env.MINIME_LOG_LEVEL ?? 'warn', hooks: { streamWrite: printable } },
    stream,
  );
