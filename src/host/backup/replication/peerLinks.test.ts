import { expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { fakeCluster } from '../../testing/fakeCluster.ts';
import { PeerLinks } from './peerLinks.ts';

const ofDisk = (code) => Object.assign(new Error(code), { code });

it.each([
  [ofDisk('ENOSPC'), 'n2: A disk reported an error: ENOSPC.'],
  [ofDisk('EIO'), 'n2: A disk reported an error: EIO.'],
  [new MinimeError({ kind: 'tool-failed', message: 'No space left' }), 'n2: The storage is full.'],
  [new MinimeError({ kind: 'storage', message: 'n1: The log is full.' }), 'n1: The log is full.'],
])('the error "%s" of a peer names one host', async (error, message) => {
  const { clock } = (await fakeCluster()).n1.host;
  const links = new PeerLinks(clock, async () => ({ close: () => {}, ask: () => Promise.reject(error) }));
  await expect(links.to('n2').ask('look', {})).rejects.toMatchObject({ message });
});
