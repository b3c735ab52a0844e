import { randomBytes } from 'node:crypto';
import { blake3 as portableBlake3 } from '@noble/hashes/blake3.js';
import { expect, it } from 'vitest';
import { blake3, isBlake3Quick } from './blake3.ts';

/** From `test_vectors.json` of the BLAKE3 team (CC0). The input repeats the bytes 0 to 250. */
const vectors = [
  [1, '2d3adedff11b61f14c886e35afa036736dcd87a74d27b5c1510225d0f592e213'],
  [1024, '42214739f095a406f3fc83deb889744ac00df831c10daa55189b5d121c855af7'],
  [1025, 'd00278ae47eb27b34faecf67b4fe263f82d5412916c1ffd97c8cb7fb814b8444'],
  [2048, 'e776b6028c7cd22a4d0ba182a8bf62205d2ef576467e838ed6f2529b85fba24a'],
  [3072, 'b98cb0ff3623be03326b373de6b9095218513e64f1ee2edd2525c7ad1e5cffd2'],
  [4096, '015094013f57a5277b59d8475c0501042c0b642e531b0a1c8f58d2163229e969'],
  [5120, '9cadc15fed8b5d854562b26a9536d9707cadeda9b143978f319ab34230535833'],
  [6144, '3e2e5b74e048f3add6d21faab3f83aa44d3b2278afb83b80b3c35164ebeca205'],
  [7168, '61da957ec2499a95d6b8023e2b0e604ec7f6b50e80a9678b89d2628e99ada77a'],
  [8192, 'aae792484c8efe4f19e2ca7d371d8c467ffb10748d8a5a1ae579948f718a2a63'],
  [8193, 'bab6c09cb8ce8cf459261398d2e7aef35700bf488116ceb94a36d0f5f1b7bc3b'],
  [16384, 'f875d6646de28985646f34ee13be9a576fd515f76b5b0a26bb324735041ddde4'],
  [31744, '62b6960e1a44bcc1eb1a611a8d6235b6b4b78f32e7abc4fb4c6cdcce94895c47'],
  [102400, 'bc3e3d41a1146b069abffad3c0d44860cf664390afce4d9661f7902e7943e085'],
];

it.each(vectors)('gives the official hash of %i bytes', (length, hash) => {
  expect(isBlake3Quick()).toBe(true);
  expect(blake3(Uint8Array.from({ length }, (_, index) => index % 251)).toString('hex')).toBe(hash);
});

it('agrees with another implementation for every number of chunks that a block can have', () => {
  const shared = Buffer.from(new SharedArrayBuffer(65_536 + 512));
  randomBytes(shared.length).copy(shared);
  // The longest comes first, so that the others find its remains in the lanes that they do not use.
  for (let chunks = 64; chunks > 0; chunks--) {
    const data = shared.subarray(512, 512 + chunks * 1024);
    expect(blake3(data), `${chunks} chunks`).toEqual(Buffer.from(portableBlake3(data)));
  }
});
