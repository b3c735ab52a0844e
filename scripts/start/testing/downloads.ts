import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, request, type Server } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { onTestFinished } from 'vitest';
import { version } from '../../../node_modules/electron/package.json' with { type: 'json' };
import { root } from '../../build/targets.ts';

/** A zip archive with one file, which is not compressed. */
function zipOf(name: string, content: Buffer): Buffer {
  const short = (value: number) => Buffer.from(Uint16Array.of(value).buffer);
  const long = (value: number) => Buffer.from(Uint32Array.of(value).buffer);
  const zeros = (count: number) => Buffer.alloc(count);
  const sizes = [long(crc32(content)), long(content.length), long(content.length), short(name.length)];
  const header = [short(20), zeros(8), ...sizes, zeros(2)];
  const file = Buffer.concat([long(0x04034b50), ...header, Buffer.from(name), content]);
  const list = Buffer.concat([long(0x02014b50), short(20), ...header, zeros(14), Buffer.from(name)]);
  const end = [
    long(0x06054b50),
    zeros(4),
    short(1),
    short(1),
    long(list.length),
    long(file.length),
    zeros(2),
  ];
  return Buffer.concat([file, list, ...end]);
}

/** What the mirrors of tests serve as Electron's runtime. */
export const archive = zipOf('electron', Buffer.alloc(2 ** 20, 'runtime'));

/**
 * The package `electron` with its real installer, which expects `archive`, and variables that keep the installer
 * inside `home` and lead it to this mirror.
 */
export function electronPackage(mirror: string) {
  const home = mkdtempSync(join(tmpdir(), 'minime-electron-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const folder = join(home, 'electron');
  mkdirSync(folder);
  for (const name of ['install.js', 'package.json'])
    cpSync(join(root, 'node_modules/electron', name), join(folder, name));
  symlinkSync(join(root, 'node_modules'), join(home, 'node_modules'), 'junction');
  const checksum = createHash('sha256').update(archive).digest('hex');
  writeFileSync(
    join(folder, 'checksums.json'),
    JSON.stringify({ [`electron-v${version}-linux-x64.zip`]: checksum }),
  );
  const variables = {
    ELECTRON_MIRROR: `${mirror}/`,
    ELECTRON_INSTALL_PLATFORM: 'linux',
    ELECTRON_INSTALL_ARCH: 'x64',
    electron_config_cache: join(home, 'cache'),
  };
  return { home, folder, variables, runtime: join(folder, 'dist/electron') };
}

/** Serves on loopback until the test ends. Returns `127.0.0.1:PORT`. */
export async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A proxy that leads every request to this one server. `logins` has an entry for each request. */
export async function proxyTo(server: string) {
  const target = { host: '127.0.0.1', port: Number(server.split(':')[1]) };
  const logins: string[] = [];
  const note = (header = '') => logins.push(atob(header.replace('Basic ', '')));
  const proxy = createServer((asked, answer) => {
    note(asked.headers['proxy-authorization']);
    request(target, (got) => got.pipe(answer.writeHead(200, got.headers))).end();
  }).on('connect', (asked, client) => {
    note(asked.headers['proxy-authorization']);
    const onward = connect(target).on('error', () => client.destroy());
    client.on('error', () => onward.destroy()).write('HTTP/1.1 200 OK\r\n\r\n');
    client.pipe(onward).pipe(client);
  });
  return { address: await listen(proxy), logins };
}
