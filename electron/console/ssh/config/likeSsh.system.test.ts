import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import type { HostAddress } from '../../../../src/contract/console-api/inventory.ts';
import { temporaryFolder } from '../../testing/temporaryFolder.ts';
import type { SshTarget } from '../target.ts';
import { roleOf } from './keywords.ts';
import { resolveTarget } from './resolve.ts';

let home: string;
beforeEach(async () => {
  home = await temporaryFolder();
});

/** `;` ends a line, and HOME stands for the home folder. */
function write(name: string, text: string): void {
  const file = join(home, '.ssh', name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${text.replaceAll('; ', '\n').replaceAll('HOME', home)}\n`, { mode: 0o600 });
}

/** The values that `ssh -G` prints, by keyword. It connects to nothing. */
function askSsh({ address, user, port }: HostAddress): Map<string, string[]> {
  const given = [...(user === undefined ? [] : ['-l', user]), ...(port === undefined ? [] : [`-p${port}`])];
  const printed = execFileSync('/usr/bin/ssh', ['-GT', '-F', join(home, '.ssh/config'), ...given, address], {
    encoding: 'utf8',
    stdio: 'pipe',
  });
  const values = new Map<string, string[]>();
  for (const [, keyword = '', value = ''] of printed.matchAll(/^(\S+) (.*)$/gm))
    values.set(keyword.toLowerCase(), [...(values.get(keyword) ?? []), value]);
  return values;
}

function wayOfSsh(address: HostAddress): object {
  const values = askSsh(address);
  const one = (keyword: string) => values.get(keyword)?.[0];
  const isOn = (keyword: string) => !['no', 'false'].includes(one(keyword) ?? '');
  const switches: Record<string, string> = {
    publickey: 'pubkeyauthentication',
    'keyboard-interactive': 'kbdinteractiveauthentication',
    password: 'passwordauthentication',
  };
  const [, user, gate, port] = /^(?:(.+)@)?\[?([^:\]]+)\]?(?::(\d+))?$/.exec(one('proxyjump') ?? '') ?? [];
  return {
    hostname: one('hostname')?.toLowerCase(),
    port: Number(one('port')),
    user: one('user'),
    alias: one('hostkeyalias'),
    keys: values.get('identityfile')?.filter((file) => file.startsWith('/')),
    identitiesOnly: isOn('identitiesonly'),
    agent: one('identityagent') === 'none' ? null : (one('identityagent') ?? null),
    hashed: isOn('hashknownhosts'),
    isStrict: one('stricthostkeychecking') === 'true',
    family: { inet: 4, inet6: 6 }[one('addressfamily') ?? ''],
    bindAddress: one('bindaddress'),
    bindInterface: one('bindinterface'),
    timeoutMs: Number(one('connecttimeout')) * 1000 || undefined,
    methods: (one('preferredauthentications')?.split(',') ?? Object.keys(switches)).filter(
      (method) => method in switches && isOn(switches[method] ?? ''),
    ),
    jump: gate && wayOfSsh({ address: gate, user, port: port === undefined ? undefined : Number(port) }),
  };
}

function wayOf(target: SshTarget): object {
  return {
    hostname: target.hostname.toLowerCase(),
    port: target.port,
    user: target.user,
    alias: target.hostKeyAlias?.toLowerCase(),
    keys: target.identities.filter(({ origin }) => origin === 'config').map(({ path }) => path),
    identitiesOnly: target.identitiesOnly,
    agent: target.agent,
    hashed: target.hashKnownHosts,
    isStrict: target.onlyKnownHosts !== undefined,
    family: target.family,
    bindAddress: target.bind?.address,
    bindInterface: target.bind?.interface,
    timeoutMs: target.connectTimeoutMs,
    methods: target.methods,
    jump: target.jump && wayOf(target.jump),
  };
}

const me = userInfo().username;
const resolve = (address: HostAddress) =>
  resolveTarget(address, { home, localUser: me, agent: null, systemFolder: join(home, 'etc') });

const ADDRESSES: HostAddress[] = [
  { address: 'kvm1' },
  { address: 'kvm2' },
  { address: 'KVM1' },
  { address: 'kvm' },
  { address: 'kvm1', user: 'ops', port: 2200 },
  { address: '192.0.2.1' },
];

it.each([
  // Host
  'Host kvm?; Port 1; Host kvm*; Port 2',
  'Host * !kvm2; Port 1',
  'Host !kvm2; Port 1',
  'Host kvm1,kvm2; Port 1',
  'Host KVM1; Port 1',
  'Host "kvm1" \'kvm2\' # kvm; Port 1',
  'Host 192.0.2.* kv.1; User a',
  'User first; Host kvm1; User second',
  // Match
  'Match host kvm1 !exec "test -e HOME/at-home"; ProxyJump gate; Host gate; User ops',
  'Match originalhost kvm2 exec "true"; HostName 192.0.2.12',
  'Match exec "test %h:%p:%r = kvm1:2200:ops"; HostName by-tokens',
  'Host kvm1; HostName real; Match exec "test %n-%h = kvm1-real"; Port 1',
  'Match exec false; Port 1; Match !exec false; Port 2',
  'Host kvm1; HostName %h.lab; Match host *.lab; Port 1; Match originalhost *.lab; User never',
  'Match host *.lab; Port 1; Host kvm1; HostName %h.lab',
  'Match host kvm*,!kvm2; Port 1',
  'Match !host kvm1,kvm2; Port 1',
  'Match Host=kvm1 USER ops; HostName both',
  'Match host kvm* host *1; Port 1',
  `Match user ${me}; Port 1`,
  'Host kvm2; User ops; Match user ops; HostName of-ops',
  `Match localuser ${me}; Port 1; Match !localuser ${me}; User never`,
  'Host kvm1; Port 1; Match all; User all',
  'Match final host *.lab; Port 1; Host kvm1; HostName %h.lab',
  'Host kvm1; HostName real; IdentityFile /one; Host real; User second-pass; Match final all; Port 1',
  'Match canonical all; Port 1',
  'Match final exec "test %h = kvm1"; Port 1',
  'Host other; Include HOME/.ssh/final; Host real; User second-pass; Host kvm1; HostName real',
  // Include
  'Include HOME/.ssh/d/*.conf; User after',
  'Include HOME/.ssh/d/[0-1]*',
  'Include HOME/.ssh/d/*',
  'Host kvm2; Include HOME/.ssh/d/1.conf HOME/.ssh/d/2.conf; User after',
  'Host kvm1; Include HOME/.ssh/missing; Port 1',
  // Values
  'HOSTNAME=a; port = 1; user\t"b c"',
  'HostName a # remark; User b#c; Port ssh',
  'HostName a\r; User DOMAIN\\b\r',
  'HostName 2001:db8::1; HostKeyAlias Other',
  'HostName fe80::1%%lo',
  'IdentityFile "/a b"; IdentityFile /c\\ d; IdentityFile \'/a b\'; IdentityFile2 /e',
  'IdentitiesOnly true; HashKnownHosts TRUE; IdentityAgent /run/agent',
  'IdentityAgent none; IdentitiesOnly no; IdentitiesOnly yes',
  'Host kvm1; AddressFamily inet; Host kvm2; AddressFamily inet6; Host *; AddressFamily any',
  'Host kvm1; BindAddress 127.0.0.2; Host kvm2; BindInterface lo',
  'Host kvm1; ConnectTimeout 1m30s; Host kvm2; ConnectTimeout none; Host kvm; ConnectTimeout 7',
  'Host kvm1; StrictHostKeyChecking yes; Host *; StrictHostKeyChecking accept-new',
  'PreferredAuthentications password,gssapi-with-mic,publickey',
  'Host kvm1; PubkeyAuthentication no; Host kvm2; PasswordAuthentication false',
  'ChallengeResponseAuthentication no; KbdInteractiveAuthentication yes; PubkeyAuthentication unbound',
  // Jump hosts
  'Host kvm*; ProxyJump ann@gate:23 # remark; Host gate; HostName 192.0.2.9; ProxyJump outer',
  'Host kvm*; ProxyJump ssh://ann@gate:23',
  'Host kvm1; ProxyJump none; Host kvm2; ProxyCommand none; Host kvm*; ProxyJump gate',
  'Host kvm1; HostName gate; Port 2222; ProxyJump gate',
  // Canonical names, in the cases for which no name server is asked
  'CanonicalizeHostname yes; Host kvm*; ProxyJump 192.0.2.9; Match canonical host kvm1; User second-pass; Host KVM*; ProxyJump 192.0.2.9',
  'Host kvm* KVM*; HostName a.b.c; CanonicalizeHostname always; CanonicalDomains lab; Host a.b.c; User dots',
])('connects as ssh does with: %s', async (config) => {
  write('config', config);
  write('d/1.conf', 'HostKeyAlias one; Host kvm1; Port 11');
  write('d/2.conf', 'Match host kvm2; Port 12; Host nothing');
  write('final', 'Match final all');
  write('d/folder/3.conf', 'Port 13');
  for (const address of ADDRESSES)
    expect([address, wayOf(await resolve(address))]).toEqual([address, wayOfSsh(address)]);
});

it('has decided about every keyword that ssh prints', () => {
  write('config', '');
  const keywords = [...askSsh({ address: 'kvm1' }).keys()].filter((keyword) => keyword !== 'host');
  expect(keywords.length).toBeGreaterThan(60);
  expect(keywords.filter((keyword) => roleOf(keyword) === 'unknown')).toEqual([]);
});

it.each([
  'CertificateFile /cert',
  'PKCS11Provider /token.so',
  'SecurityKeyProvider /key.so',
  'GSSAPIAuthentication yes',
  'HostbasedAuthentication yes',
  'ControlPath /socket',
  'RemoteCommand sudo -i',
  'KnownHostsCommand /bin/true',
  'RevokedHostKeys /revoked',
  'VerifyHostKeyDNS yes',
  'CheckHostIP yes',
  'RequiredRSASize 4096',
  'Ciphers aes256-ctr',
  'HostKeyAlgorithms ssh-ed25519',
  'StrictHostKeyChecking no',
  'CanonicalizePermittedCNAMEs *.a:*.b',
  'UserKnownHostsFile /dev/null',
])('names a line that ssh follows and Minime does not: %s', async (line) => {
  write('config', `Host kvm1; ${line}; Host *; HostName 127.0.0.1`);
  const keyword = line.split(' ')[0]?.toLowerCase() ?? '';
  expect(askSsh({ address: 'kvm1' }).get(keyword)).not.toEqual(askSsh({ address: 'kvm2' }).get(keyword));
  expect((await resolve({ address: 'kvm1' })).unfollowed).toMatchObject([
    { place: expect.stringContaining(`${home}/.ssh/config, line 2 (`) },
  ]);
  expect((await resolve({ address: 'kvm2' })).unfollowed).toEqual([]);
});

it.each([
  'Port 0',
  'User a b',
  'HostName %z',
  'AddressFamily ipv4',
  'IdentitiesOnly perhaps',
  'ConnectTimeout soon',
  'Match hots kvm1',
  'Match host',
  'ProxyJump gate:port',
  'User "open',
])('names a line at which ssh stops: %s', async (line) => {
  write('config', `Host kvm1; ${line}`);
  expect(() => askSsh({ address: 'kvm1' })).toThrow(/Command failed/);
  await expect(resolve({ address: 'kvm1' })).rejects.toThrow(`${home}/.ssh/config, line 2`);
});
