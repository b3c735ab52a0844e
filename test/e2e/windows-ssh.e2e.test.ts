import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { newPuttyKey, startAgent } from '../../electron/console/ssh/testing/putty.ts';
import { TestSshd } from '../../electron/console/ssh/testing/sshd.ts';
import { TestHome, TestUser } from '../../electron/console/ssh/testing/users.ts';
import { openBrowser, openPage } from '../support/browser.ts';
import { addressOf } from './console/webConsole.ts';
import { headlessPath } from './prerequisites.ts';
import { windowsWithMinime } from './windows/windowsConsole.ts';
import { consoleProgram } from './windows/windowsNode.ts';
import type { Wine } from './windows/wine.ts';

/** The SSH habits of Windows, with the packed console and a real sshd. Each test has its own host name and key. */

let wine: Wine;
let browser: Browser;
let page: Page;
let sshd: TestSshd;
let user: TestUser;
let keys: TestHome;
let hosts = 0;

const me = userInfo().username;
const pageantOf = (name: string) => `pageant.${name}.${'5e'.repeat(32)}`;
const host = () => `kvm${hosts}.invalid`;
const onC = (path: string) => join(wine.folder, '..', path);

/** Writes a file on drive C: as PowerShell does. */
function save(path: string, text: string): void {
  mkdirSync(dirname(onC(path)), { recursive: true });
  writeFileSync(onC(path), `\uFEFF${text}\n`.replaceAll('\n', '\r\n'), 'utf16le');
}

function saveKey(path: string): void {
  const key = keys.newKey(host());
  sshd.authorize(user.name, [key.publicKey]);
  save(path, readFileSync(key.file, 'utf8'));
}

/** Relays a pipe to an agent that holds the key that may log in. The file of that key is C:\key.ppk. */
async function agentAt(pipe: string): Promise<void> {
  const key = newPuttyKey(onC('key.ppk'));
  sshd.authorize(user.name, [key.publicKey]);
  const socket = await startAgent(key.file);
  const server = createServer((client) => pipeline(client, connect(socket), client, () => undefined));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const script = `const [, pipe, port] = process.argv;
    net.createServer((client) => stream.pipeline(client, net.connect(port, '127.0.0.1'), client, () => {}))
      .listen('//./pipe/' + pipe, () => fs.writeFileSync('C:/pipes/' + pipe, ''));`;
  const relay = wine.node(
    ['-e', script, pipe, String((server.address() as AddressInfo).port)],
    onC('relay.log'),
  );
  onTestFinished(async () => {
    server.close();
    rmSync(onC(`pipes/${pipe}`), { force: true });
    if (relay.kill('SIGKILL')) await once(relay, 'exit');
  });
  await expect.poll(() => existsSync(onC(`pipes/${pipe}`))).toBe(true);
}

async function add(config: string): Promise<void> {
  save(`users/${me}/.ssh/config`, `Host ${host()}\n${config}`);
  await page
    .getByRole('button', { name: /^Add (your first )?host$/ })
    .first()
    .click();
  const dialog = page.getByRole('dialog', { name: 'Add host' });
  await dialog.getByLabel('Address').fill(host());
  await dialog.getByRole('button', { name: 'Add host' }).click();
}

const logins = () => sshd.log.split('Accepted publickey').length - 1;

async function expectLogins(config: string, count = 1): Promise<void> {
  const before = logins();
  await add(config);
  await expect.poll(logins).toBe(before + count);
}

beforeAll(async () => {
  keys = new TestHome();
  sshd = await TestSshd.start();
  user = new TestUser();
  user.allowSudo('ALL=(ALL) NOPASSWD: ALL');
  wine = windowsWithMinime();
  save('ProgramData/ssh/ssh_config', `HostName 127.0.0.1\nPort ${sshd.port}\nUser ${user.name}`);
  save('ProgramData/ssh/ssh_known_hosts', `[127.0.0.1]:${sshd.port} ${sshd.hostKey().line}`);
  save('My Keys/conf.d/lab.conf', 'IdentityFile "C:/My Keys/key"');
  for (const folder of ['pipes', 'My Keys/conf.d/old', '../dosdevices/unc/files'])
    mkdirSync(onC(folder), { recursive: true });
  symlinkSync(onC('My Keys'), onC('../dosdevices/unc/files/it$'));
  copyFileSync(join(import.meta.dirname, 'windows/pipes.cjs'), onC('pipes.cjs'));
  const child = wine.node([consoleProgram, '--no-open', '--url-file', 'C:\\url'], onC('log'), {
    NODE_OPTIONS: '--require C:/strict.cjs --require C:/pipes.cjs',
    SSH_AUTH_SOCK: String.raw`"\\.\pipe\from-variable"`,
  });
  browser = await openBrowser(headlessPath);
  page = await openPage(browser);
  const output = () => readFileSync(onC('log'), 'utf8');
  await page.goto(await addressOf(child, onC('url'), { output, close: async () => wine.reset() }));
});

beforeEach(async () => {
  hosts += 1;
  await page.evaluate(() => location.assign('#/hosts'));
});

afterAll(async () => {
  await browser?.close();
  wine?.remove();
  await sshd?.stop();
  user?.remove();
  keys?.remove();
});

test.each([
  String.raw`IdentityFile "C:\My Keys\key"`,
  String.raw`IdentityFile \\files\it$\key`,
  String.raw`IdentityFile "~\..\..\My Keys\key"`,
  String.raw`IdentityFile "%USERPROFILE%\..\..\My Keys\key"`,
  'Include "C:/My Keys/conf.d/*"',
  'Include "../../../My Keys/*.d/*.conf"',
  'Include "__PROGRAMDATA__/../My Keys/conf.d/*"',
  String.raw`Include \\files\it$\conf.d\*`,
  'Match exec "if not exist C:\\pipes.cjs exit 1" !exec "exit 1"\nIdentityFile "/c/My Keys/key"',
  `Match localuser *\\${me.toUpperCase()}\nIdentityFile "/C:/My Keys/key"`,
])('finds the key with %j', async (config) => {
  saveKey('My Keys/key');
  await expectLogins(config);
});

test('goes through the jump host of ssh.exe', async () => {
  saveKey('Büro/key');
  await expectLogins(
    String.raw`IdentityFile C:\Büro\key
      ProxyCommand C:\Windows\System32\OpenSSH\ssh.exe -i C:\Büro\key -W %h:%p gate.invalid`,
    2,
  );
});

test.each([
  ['openssh-ssh-agent', ''],
  ['from-variable', ''],
  [pageantOf(me), ''],
  [pageantOf(me), 'IdentitiesOnly yes\nIdentityFile C:\\key.ppk'],
  ['named', String.raw`IdentityAgent \\.\pipe\named`],
  ['named', 'IdentityAgent "//./pipe/named"'],
])('logs in with the agent at %s and %j', async (pipe, config) => {
  await agentAt(pipe);
  await expectLogins(config);
});

test("leaves another user's Pageant alone, and names the steps in PuTTYgen", async () => {
  await agentAt(pageantOf(`${me}.other`));
  await add('IdentityFile C:\\key.ppk');
  expect(await page.getByRole('dialog', { name: /^Password for/ }).textContent()).toMatch(
    /C:\\key\.ppk.*Conversions, Export OpenSSH key/,
  );
});
