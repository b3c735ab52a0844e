import { spawn } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ChildRunner } from '../runner/childRunner.ts';
import { carryOut, listen, loginOfRelay } from './agentSocket.ts';
import { journalChangeLog } from './changeLog.ts';

const relay = join(import.meta.dirname, '../../../../../resources/host/bin/relay');
let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-login-'));
  const script = (await readFile(relay, 'utf8'))
    .replace('/run/minime/agent.sock', join(folder, 'agent.sock'))
    .replace('/proc/self/loginuid', join(folder, 'loginuid'));
  await writeFile(join(folder, 'relay'), script);
});
afterEach(() => rm(folder, { recursive: true }));

/** What a console gets through the relay from an agent that greets it with `greetingOf` its request. */
async function throughRelay(
  env: NodeJS.ProcessEnv,
  greetingOf: (asked: string) => unknown,
): Promise<unknown> {
  const door = await listen(
    {
      handleCommand: (command) => carryOut({} as never, command),
      openConversation: (asked) => {
        const greeting = JSON.stringify(greetingOf(asked));
        return greeting ? (socket) => new Promise((done) => socket.end(greeting, done)) : undefined;
      },
    },
    join(folder, 'agent.sock'),
  );
  const child = spawn('perl', [join(folder, 'relay'), 'serve'], { env: { PATH: process.env.PATH, ...env } });
  const greeting = await text(child.stdout);
  await door.close();
  return JSON.parse(greeting);
}

const none = '4294967295';
it.each([
  [
    'without sudo',
    none,
    { SSH_CONNECTION: '2001:db8::7 50000 2001:db8::1 22' },
    userInfo().username,
    '2001:db8::7',
  ],
  ['through sudo', none, { SUDO_USER: 'anna@example.org' }, 'anna@example.org', undefined],
  ['through sudo in a container', '0', { SUDO_USER: 'anna' }, 'anna', undefined],
  ['through su and sudo', '65534', { SUDO_USER: 'deploy', SUDO_UID: '1001' }, 'nobody', undefined],
])('the relay and a command name the same account %s', async (_case, uid, env, account, from) => {
  const files = { loginUid: join(folder, 'loginuid'), journal: folder };
  await writeFile(files.loginUid, uid);
  expect(await throughRelay(env, loginOfRelay)).toEqual({ account, from });
  expect(await journalChangeLog(new ChildRunner(), env, files).login()).toEqual({ account, from });
});

it('the relay reaches an agent of an earlier release', async () => {
  expect(await throughRelay({}, (asked) => (asked === 'serve' ? 'served' : undefined))).toBe('served');
});

it('writes one line to the journal, whatever a name holds', async () => {
  const runner = new ChildRunner();
  const must = vi.spyOn(runner, 'must').mockResolvedValue('');
  await journalChangeLog(runner, {}, { loginUid: '', journal: folder }).write({ name: 'a\nb' });
  expect(must.mock.calls).toMatchObject([
    [expect.arrayContaining(['systemd-cat']), { input: '{"name":"a\\nb"}\n' }],
  ]);
});
