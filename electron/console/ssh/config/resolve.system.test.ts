import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { HostAddress } from '../../../../src/contract/console-api/inventory.ts';
import { resolveTarget, type SshEnvironment } from './resolve.ts';

let home: string;
let environment: SshEnvironment;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'minime-config-'));
  mkdirSync(join(home, '.ssh', 'config.d'), { recursive: true });
  mkdirSync(join(home, 'etc'));
  environment = { home, localUser: 'ann', agent: '/run/agent', systemFolder: join(home, 'etc') };
});
afterEach(() => rmSync(home, { recursive: true }));

function config(text: string, file = 'config'): void {
  writeFileSync(join(home, '.ssh', file), text, { mode: 0o600 });
}
const fixture = (name: string) => readFileSync(new URL(`fixtures/${name}`, import.meta.url), 'utf8');
const resolve = (address: string, more: Partial<HostAddress> = {}) =>
  resolveTarget({ address, ...more }, environment);
const ssh = (name: string) => join(home, '.ssh', name);

it('the files of known hosts are the same as in ssh', async () => {
  config(
    'Host b\n HostName %h.example\n HostKeyAlias al\n Port 23\n User u\nHost *\n UserKnownHostsFile /%k /%n/%h/%p/%r/%u/%i/%l/%L/%% /%C',
  );
  environment = { ...environment, localUser: userInfo().username };
  for (const host of ['a', 'b']) {
    const told = execFileSync('/usr/bin/ssh', ['-G', '-F', ssh('config'), host], { encoding: 'utf8' });
    const files = /^userknownhostsfile (.*)$/m.exec(told)?.[1]?.split(' ') ?? [];
    expect((await resolve(host)).knownHosts.slice(0, 3)).toEqual(files);
  }
});

// Tested as root, whose group has no other members on a plain system.
it('a file that only the own group can write is used', async () => {
  config(fixture('one-host'));
  chmodSync(ssh('config'), 0o664);
  expect((await resolve('kvm1')).hostname).toBe('192.0.2.11');
});
