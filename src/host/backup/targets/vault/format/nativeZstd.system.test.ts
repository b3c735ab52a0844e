import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { limits } from '../../../../../contract/limits.ts';
import { mostNativeBytes, NativeZstd } from './nativeZstd.ts';
import { pack, unpack } from './zstd.ts';

test('it reads what WebAssembly packs, and the other way round, many at a time', async () => {
  const native = await NativeZstd.start();
  const all = [0, 1, 300, 70_000, mostNativeBytes].flatMap((size) => [
    randomBytes(size),
    Buffer.alloc(size, 'abc'),
  ]);
  await Promise.all(
    all.map(async (plain) => {
      expect((await native.ask(await pack(Buffer.from(plain)))).equals(plain)).toBe(true);
      expect((await unpack(await native.ask(Buffer.from(plain), 2), limits.vaultFrame)).equals(plain)).toBe(
        true,
      );
    }),
  );
  expect(await native.ask(randomBytes(100))).toBeUndefined();
  expect(await native.ask(await pack(Buffer.alloc(2 * mostNativeBytes)))).toBeUndefined();
});

test.each(['/no/python', '/bin/false', '/bin/true'])('there is none with %s', async (python) => {
  expect(await NativeZstd.start(python)).toBeUndefined();
});

test('the end of its process is no damage of the vault', async () => {
  const native = await NativeZstd.start();
  process.kill(Number(execFileSync('pgrep', ['-n', '-P', String(process.pid), 'python3'])), 'SIGKILL');
  await expect(native.ask(randomBytes(100))).rejects.toMatchObject({ info: { kind: 'tool-failed' } });
});
