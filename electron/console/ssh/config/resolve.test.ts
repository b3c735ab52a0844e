import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { HostAddress } from '../../../../src/contract/console-api/inventory.ts';
import { evaluateConfig } from './evaluate.ts';
import { type Hop, hopOfCommand } from './jump.ts';
import { hasOnlyMember } from './read.ts';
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

function config(text: string | Buffer, file = 'config'): void {
  writeFileSync(join(home, '.ssh', file), text, { mode: 0o600 });
}
const fixture = (name: string) => readFileSync(new URL(`fixtures/${name}`, import.meta.url), 'utf8');
const resolve = (address: string, more: Partial<HostAddress> = {}) =>
  resolveTarget({ address, ...more }, environment);
const ssh = (name: string) => join(home, '.ssh', name);

describe('a target', () => {
  it('without configuration is the address as entered, with the defaults of ssh', async () => {
    expect(await resolve('web1')).toEqual({
      label: 'web1',
      hostname: 'web1',
      port: 22,
      user: 'ann',
      identities: ['id_ed25519', 'id_ecdsa', 'id_rsa'].map((name) => ({
        path: ssh(name),
        origin: 'default',
      })),
      methods: ['publickey', 'keyboard-interactive', 'password'],
      unfollowed: [],
      identitiesOnly: false,
      agent: '/run/agent',
      knownHosts: [
        ...[ssh('known_hosts'), ssh('known_hosts2')],
        ...[join(home, 'etc/ssh_known_hosts'), join(home, 'etc/ssh_known_hosts2')],
      ],
      hashKnownHosts: false,
    });
  });

  it('uses the first matching value, but prefers what the admin entered', async () => {
    config(`
      # hypervisors
      Host hv? !hv9
        HostName %h.lab.example
        Port 2222
        User root
        HostKeyAlias alias-of-hv
      host=hv*
        port 2200
        USER=operator
        HashKnownHosts yes
        UserKnownHostsFile ~/.ssh/lab_hosts /srv/hosts
    `);
    expect(await resolve('hv1')).toMatchObject({
      ...{ label: 'hv1', hostname: 'hv1.lab.example', port: 2222, user: 'root', hostKeyAlias: 'alias-of-hv' },
      hashKnownHosts: true,
      knownHosts: expect.arrayContaining([ssh('lab_hosts'), '/srv/hosts']),
    });
    expect(await resolve('hv9')).toMatchObject({ hostname: 'hv9', port: 2200, user: 'operator' });
    expect(await resolve('hv1', { port: 99, user: 'me' })).toMatchObject({ port: 99, user: 'me' });
  });

  it.each([
    ['UTF-8 with a mark', Buffer.from('\uFEFFUser jörg\r\n')],
    ['UTF-16', Buffer.from('\uFEFFUser jörg\r\n', 'utf16le')],
    ['UTF-16 BE', Buffer.from('\uFEFFUser jörg\r\n', 'utf16le').swap16()],
    ['ANSI', Buffer.from('User jörg\r\n', 'latin1')],
    [
      'UTF-8 with an older comment',
      Buffer.concat([Buffer.from('# Büro\n', 'latin1'), Buffer.from('User jörg')]),
    ],
  ])('is read from a file in %s', async (_, bytes) => {
    config(bytes);
    expect((await resolve('a')).user).toBe('jörg');
  });

  it('is refused with the line that PowerShell has appended', async () => {
    config(Buffer.concat([Buffer.from('Port 23\n'), Buffer.from('User ops\r\n', 'utf16le')]));
    await expect(resolve('a')).rejects.toThrow(/line 2.*save the file as UTF-8/);
  });

  it('has further agents only if the configuration names none', async () => {
    environment.findAgents = async () => ['/found'];
    config('Host a\n IdentityAgent none\nHost b\n IdentityAgent /named');
    const targets = await Promise.all(['a', 'b', 'c'].map((name) => resolve(name)));
    expect(targets.map(({ foundAgents }) => foundAgents)).toEqual([undefined, undefined, ['/found']]);
  });

  it('expands tokens in key file paths, and uses the agent', async () => {
    config(
      'Host a\n IdentityFile ~/keys/%r@%h\n IdentityFile "%d/my key"\n IdentitiesOnly yes\n IdentityAgent none\n User u',
    );
    const target = await resolve('a', { identityFile: '~/own' });
    expect(target).toMatchObject({ identitiesOnly: true, agent: null });
    expect(target.identities).toEqual([
      { path: join(home, 'own'), origin: 'entered' },
      { path: join(home, 'keys/u@a'), origin: 'config' },
      { path: join(home, 'my key'), origin: 'config' },
    ]);
  });

  it("follows Include, at the top, inside a Host block and in the system's configuration", async () => {
    config('Include config.d/*.conf\nHost web\n User one\n Include inner\n Port 7\nHost db\n Include inner');
    config('Host web\n HostName from-include', 'config.d/10.conf');
    config('Host *\n HostName not-read', 'config.d/20.other');
    config('IdentityFile k\nUser two\nHost d*\n Port 9\nHost w*\n HostKeyAlias inner', 'inner');
    writeFileSync(join(home, 'etc/ssh_config'), 'Host *\n User three\n HashKnownHosts yes');
    expect(await resolve('web')).toMatchObject({
      ...{ hostname: 'from-include', user: 'one', port: 7, hostKeyAlias: 'inner', hashKnownHosts: true },
      identities: [{ path: ssh('k'), origin: 'config' }],
    });
    expect(await resolve('db')).toMatchObject({ user: 'two', port: 9 });
    expect(await resolve('other')).toMatchObject({ user: 'three', port: 22, hostname: 'other' });
  });

  it.each(['-rf', 'u\\'])('gives Match exec no user called %s', async (user) => {
    config(`Match exec "touch ${home}/ran; true %r"\n Port 1`);
    await expect(resolve('a', { user })).rejects.toThrow('line 1');
    expect(readdirSync(home)).not.toContain('ran');
    expect(await resolve('a', { user: 'corp\\ann' })).toMatchObject({ port: 1 });
  });

  it('runs the command of Match exec only if the conditions before it hold', async () => {
    config(`Match host a exec "touch ${home}/ran-for-%h"\n Port 1`);
    expect(await resolve('a')).toMatchObject({ port: 1 });
    expect(await resolve('b')).toMatchObject({ port: 22 });
    expect(readdirSync(home).filter((name) => name.startsWith('ran'))).toEqual(['ran-for-a']);
  });

  it.each([
    ['tagged lab', true],
    ['tagged other', false],
    ['localnetwork 2001:db8::/32,127.0.0.0/8', true],
    ['!localnetwork 127.0.0.1', false],
    ['sessiontype shell', false],
    ['sessiontype exec', true],
    ['command ""', false],
    ['version OpenSSH_10* host b', false],
  ])('follows the condition of newer versions of ssh: %s', async (condition, applies) => {
    config(`Tag lab\nMatch ${condition}\n Port 1`);
    expect((await resolve('a')).port).toBe(applies ? 1 : 22);
  });

  it.each([
    'Match version OpenSSH_10*',
    'Match exec "kill -9 $$"',
    'RefuseConnection "Use b"',
    'ProxyCommand nc %h %p',
  ])('is refused with the line that decides: %s', async (line) => {
    config(`Host a\n${line}`);
    await expect(resolve('a')).rejects.toThrow(`${ssh('config')}, line 2`);
  });

  it.each([
    ['Hostnme b', 'always'],
    ['IgnoreUnknown Future*\nFutureOption yes', 'on-failure'],
    ['IdentityFile ~bob/key', 'always'],
    ['IdentityAgent $MINIME_NOT_SET', 'always'],
    ['User %u-admin', 'on-failure'],
    ['ProxyJump a', 'on-failure'],
  ])('lists a line that is not followed: %s', async (lines, shown) => {
    config(lines);
    expect((await resolve('a')).unfollowed).toMatchObject([{ shown }]);
  });

  it('gets the first canonical name that exists, and then the settings for that name', async () => {
    config('CanonicalizeHostname yes\nCanonicalDomains old.test lab.test\nHost *.lab.test\n User lab');
    const machine = { ...environment, nameExists: async (name: string) => name === 'a.lab.test.' };
    const tokensOf = async (address: string) => (await evaluateConfig(machine, { address })).tokens;
    expect(await tokensOf('a')).toMatchObject({ hostname: 'a.lab.test', user: 'lab' });
    expect(await tokensOf('b')).toMatchObject({ hostname: 'b', user: 'ann' });
    config('CanonicalizeHostname yes\nCanonicalDomains lab.test\nCanonicalizeFallbackLocal no');
    await expect(tokensOf('b')).rejects.toMatchObject({ info: { cause: expect.stringContaining('line 3') } });
  });

  it('finds a relative key file in the home folder too', async () => {
    writeFileSync(ssh('lab'), '');
    const { identities } = await resolve('a', { identityFile: '.ssh/lab' });
    expect(identities[0]?.path).toBe(ssh('lab'));
  });
});

describe('known_hosts files', () => {
  it('may have names with the host or its HostKeyAlias', async () => {
    config(`Host b\n HostName b.example\n HostKeyAlias other\n${fixture('known-hosts-by-name')}`);
    expect((await resolve('a')).knownHosts[0]).toBe(ssh('known_hosts.d/a'));
    expect((await resolve('b')).knownHosts[0]).toBe(ssh('known_hosts.d/other'));
  });

  it.each(['/dev/null', 'none'])('are the usual ones if ssh is to remember no host: %s', async (file) => {
    config(`Host *\n UserKnownHostsFile ${file}`);
    expect((await resolve('a')).knownHosts[0]).toBe(ssh('known_hosts'));
  });
});

describe('a group-writable file', () => {
  const accounts =
    'root:x:0:0::/root:/bin/sh\nann:x:1000:1000::/home/ann:/bin/sh\nbob:x:1001:1001::/home/bob:/bin/sh\n';

  it.each([
    ["the user's own group", 'ann:x:1000:', accounts, true],
    ['the same, which names them', 'ann:x:1000:ann', accounts, true],
    ['a group that another one was added to', 'ann:x:1000:bob', accounts, false],
    [
      'a group that is the first of another',
      'ann:x:1000:',
      accounts.replace('1001:1001', '1001:1000'),
      false,
    ],
    ['a group without members', 'tape:x:26:', accounts, false],
  ])('is accepted or refused if the group is %s', (_, group, known, expected) => {
    const gid = Number(group.split(':')[2]);
    expect(hasOnlyMember(group, known, gid, 1000)).toBe(expected);
  });
});

describe('jump hosts', () => {
  it('are chained, each with its own configuration', async () => {
    config(
      'Host inner\n ProxyJump ann@outer:2022,middle\nHost outer middle\n User jumper\nHost middle\n HostName 10.0.0.2\n ProxyJump ignored',
    );
    const target = await resolve('inner');
    expect(target.jump).toMatchObject({ label: 'middle', hostname: '10.0.0.2', user: 'jumper' });
    expect(target.jump?.jump).toMatchObject({ label: 'outer', port: 2022, user: 'ann' });
    expect(target.jump?.jump?.jump).toBeUndefined();
  });

  it('may need jump hosts themselves, but a host is never its own jump host', async () => {
    config(
      'Host inner\n ProxyJump middle\nHost middle\n ProxyJump [2001:db8::1]:23\nHost self *.self\n ProxyJump self',
    );
    expect((await resolve('inner')).jump?.jump).toMatchObject({ hostname: '2001:db8::1', port: 23 });
    const target = await resolve('a.self');
    expect(target.jump?.label).toBe('self');
    expect(target.jump?.jump).toBeUndefined();
  });

  it('are refused if they form a loop', async () => {
    config('Host a\n ProxyJump b\nHost b\n ProxyJump a');
    await expect(resolve('a')).rejects.toMatchObject({
      kind: 'invalid-input',
      message: expect.stringMatching(/circle/),
    });
  });

  it('come from ProxyJump or ProxyCommand, whichever is first', async () => {
    config(fixture('proxy-command-none'));
    expect((await resolve('near')).jump).toBeUndefined();
    expect((await resolve('far')).jump).toMatchObject({ hostname: '192.0.2.1' });
  });

  it.each(['ProxyJump %r@gate-%h', 'ProxyCommand ssh -W %h:%p %r@gate-%h'])(
    'may have tokens: %s',
    async (line) => {
      config(`Host a\n User ops\n ${line}`);
      expect((await resolve('a')).jump).toMatchObject({ hostname: 'gate-a', user: 'ops' });
    },
  );

  it('may be given as a ProxyCommand that only connects through them', async () => {
    config(fixture('proxy-command-forwarding'));
    expect((await resolve('inner')).jump).toMatchObject({ label: 'gate', hostname: '192.0.2.1' });
  });

  it.each<[string, Hop | null]>([
    ['ssh -W %h:%p gate', { address: 'gate' }],
    ['exec /usr/bin/ssh -qax ann@gate -W "[%h]:%p" 2>/dev/null', { address: 'gate', user: 'ann' }],
    [
      'ssh -i ~/.ssh/k -p 23 -lroot gate nc -w 5 %h %p',
      { address: 'gate', port: 23, user: 'root', identityFile: '~/.ssh/k' },
    ],
    ['ssh gate', null],
    ['ssh -W other:22 gate', null],
    ['ssh -o Port=1 -W %h:%p gate', null],
    ['ssh -W %h:%p gate; touch x', null],
    ['ssh -W %h:%p $(gate)', null],
    ['ssh -p 0 -W %h:%p gate', null],
    ['ssh gate sudo nc %h %p', null],
    ['nc -X 5 %h %p', null],
    ['cloudflared access ssh --hostname %h', null],
  ])('are read from the ProxyCommand %s', (command, hop) => {
    expect(hopOfCommand(command)).toEqual(hop);
  });

  it('are refused with plink, without showing its password', async () => {
    config('ProxyCommand plink.exe gate -pw secret12 -nc %h:%p');
    await expect(resolve('a')).rejects.toMatchObject({
      info: { cause: 'ProxyCommand plink.exe gate -pw …' },
    });
  });

  it('are refused with any other ProxyCommand, unless it is `none`', async () => {
    config('Host a\n ProxyCommand none\nHost b\n ProxyCommand nc -X 5 %h %p');
    expect((await resolve('a')).jump).toBeUndefined();
    await expect(resolve('b')).rejects.toMatchObject({
      kind: 'unsupported',
      info: { cause: expect.stringMatching(/nc -X 5/) },
    });
  });
});

describe('invalid configuration is refused with file and line:', () => {
  it.each([
    ['a merge conflict', 'Host a\n<<<<<<< HEAD\n Port 1', 2],
    ['a keyword alone', 'Host a\n\n HostName', 3],
    ['an invalid port', 'Host a\n Port 70000', 2],
    ['an open quotation', '# x\nIdentityFile "~/a b', 2],
    ['Match without value', 'Match host', 1],
  ])('%s', async (_, text, line) => {
    config(text);
    await expect(resolve('a')).rejects.toMatchObject({
      kind: 'invalid-input',
      message: expect.stringContaining(`${ssh('config')}, line ${line},`),
    });
  });

  it('an included file', async () => {
    config('Include config.d/bad');
    config('Host a\nnonsense', 'config.d/bad');
    await expect(resolve('a')).rejects.toMatchObject({
      message: expect.stringContaining('config.d/bad, line 2'),
    });
  });

  it('an Include of itself', async () => {
    config('Include config');
    await expect(resolve('a')).rejects.toMatchObject({
      kind: 'invalid-input',
      message: expect.stringMatching(/includes itself/),
    });
  });

  it('a file that others can write to', async () => {
    config('Host a\n Port 1');
    chmodSync(ssh('config'), 0o666);
    await expect(resolve('a')).rejects.toMatchObject({
      kind: 'invalid-input',
      message: expect.stringMatching(/others can change/),
      info: { cause: 'Its permissions (0666) let every user write to it.' },
    });
  });

  it('a token unknown to ssh', async () => {
    config('UserKnownHostsFile ~/%z');
    await expect(resolve('a')).rejects.toMatchObject({
      kind: 'invalid-input',
      message: expect.stringContaining('unknown token %z'),
    });
  });
});
