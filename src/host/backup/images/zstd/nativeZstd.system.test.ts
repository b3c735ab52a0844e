import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { mostNativeBytes, NativeZstd } from './nativeZstd.ts';
import { packEach, unpackEach } from './zstd.ts';

test('it reads what WebAssembly packs, and the other way round, many at a time', async () => {
  const native = await NativeZstd.start();
  const all = [0, 1, 300, 70_000, mostNativeBytes].flatMap((size) => [
    randomBytes(size),
    Buffer.alloc(size, 'abc'),
  ]);
  await Promise.all(
    all.map(async (plain) => {
      expect((await native.ask(await packEach([plain], 2)))[0].equals(plain)).toBe(true);
      expect((await unpackEach(await native.ask([plain], 2), plain.length))[0].equals(plain)).toBe(true);
    }),
  );
  expect(await native.ask(await packEach([Buffer.alloc(2 * mostNativeBytes)], 2))).toEqual([undefined]);
});

test('one frame that it refuses does not affect the others of the request', async () => {
  const native = await NativeZstd.start();
  const [first, last] = await native.ask([Buffer.from('first'), Buffer.from('last')], 2);
  const made = await native.ask([first, randomBytes(100), last]);
  expect(made.map((bytes) => bytes?.toString())).toEqual(['first', undefined, 'last']);
});

test.each(['/no/python', '/bin/false', '/bin/true'])('there is none with %s', async (python) => {
  expect(await NativeZstd.start(python)).toBeUndefined();
});

test('the end of its process is no damage of the vault', async () => {
  const native = await NativeZstd.start();
  process.kill(Number(execFileSync('pgrep', ['-n', '-P', String(process.pid), 'python3'])), 'SIGKILL');
  await expect(native.ask([randomBytes(100)])).rejects.toMatchObject({ info: { kind: 'tool-failed' } });
});

// SELinux denies that capability to the server of restore points.
test('it starts without the capability to look into processes of other users, and gives up root', () => {
  const script = `
    import { execFileSync } from 'node:child_process';
    import { NativeZstd } from ${JSON.stringify(new URL('./nativeZstd.ts', import.meta.url).href)};
    const native = await NativeZstd.start();
    const [plain] = await native.ask(await native.ask([Buffer.from('data')], 2));
    const user = execFileSync('ps', ['--ppid', String(process.pid), '-o', 'uid=,comm=']).toString();
    console.log(String(plain), /(\\d+) python3/.exec(user)[1]);`;
  const node = [process.execPath, '--import', 'tsx', '--input-type=module', '--eval', script];
  const said = execFileSync('setpriv', ['--bounding-set=-sys_ptrace', ...node], { encoding: 'utf8' });
  expect(said).toBe('data 65534\n');
});
