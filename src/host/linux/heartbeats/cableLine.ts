import { createHmac } from 'node:crypto';
import type { Beat } from '../../../contract/cluster/heartbeats.ts';

export interface Signer {
  clusterId: string;
  key: Buffer;
}

/** A beat takes 120 characters. Anything longer is noise. */
export const longestLine = 512;

const signatureOf = ({ clusterId, key }: Signer, host: string, text: string): string =>
  createHmac('sha256', key).update(`minime heartbeat 1 serial ${clusterId} ${host}\n${text}`).digest('hex');

/** Begins with a line break, so that noise before it cannot spoil it. */
export function lineOf(signer: Signer, host: string, beat: Beat): string {
  const text = JSON.stringify(beat);
  return `\n${signatureOf(signer, host, text)} ${text}\n`;
}

/** The beat in a line. Undefined unless `host` signed it: a port that echoes returns this host's own lines. */
export function textIn(signer: Signer, host: string, line: string): string | undefined {
  const [, signature, text = ''] = /^(\w{64}) (.*)$/.exec(line) ?? [];
  return signature === signatureOf(signer, host, text) ? text : undefined;
}
