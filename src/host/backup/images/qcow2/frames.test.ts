import { createCipheriv } from 'node:crypto';
import { expect, it } from 'vitest';
import { blockBytes } from '../blocks.ts';
import { mayShrink, packBlocks, unpackBlocks } from './frames.ts';

const stream = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16));
const noise = (length = blockBytes) => stream.update(Buffer.alloc(length));

it('data that is encrypted is not even tried, unlike text and blocks that are partly empty', () => {
  expect(Array.from({ length: 200 }, () => mayShrink(noise()))).not.toContain(true);
  const others = [Buffer.from(noise().toString('base64')), Buffer.concat([noise(56 * 1024)], blockBytes)];
  expect(others.map((block) => mayShrink(block.subarray(0, blockBytes)))).toEqual([true, true]);
});

it('a frame is found before what fills its sector, and one that is cut or of another size is damaged', async () => {
  const blocks = [Buffer.alloc(blockBytes, 'abc'), Buffer.alloc(blockBytes, 1), Buffer.alloc(100, 1)];
  const [text, same, short] = await packBlocks(blocks);
  const stored = [Buffer.concat([text, noise(300)]), text.subarray(0, -1), short, noise(512), same];
  expect(await unpackBlocks(stored)).toEqual([blocks[0], undefined, undefined, undefined, blocks[1]]);
});
