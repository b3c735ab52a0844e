import { expect, test } from 'vitest';
import type { Runner, RunResult } from '../../../ports/runner.ts';
import { fence, powerStatus } from './bmc.ts';

const board = { agent: 'fence_ipmilan', address: '192.0.2.7', port: 6230, user: 'admin', password: ' "x" ' };
const { signal } = new AbortController();
const on = { code: 0, stdout: 'Status: ON\n' };
const off = { code: 2, stdout: 'Status: OFF\n' };

function agentThatSays(...results: Partial<RunResult>[]) {
  const calls: unknown[] = [];
  const run: Runner['run'] = async (argv, options) => {
    calls.push([argv, options?.input]);
    return { code: 0, stdout: '', stderr: '', ...results.shift() };
  };
  return { runner: { run } as Runner, calls };
}

test('gives the agent its options on standard input, and asks whether the host is off', async () => {
  const { runner, calls } = agentThatSays({}, off);
  await fence(runner, { ...board, options: { lanplus: '1' } }, signal);
  const options = 'lanplus=1\nip=192.0.2.7\nipport=6230\nusername=admin\npassword=" "x" "\n';
  expect(calls).toEqual(
    ['off', 'status'].map((action) => [['fence_ipmilan'], `${options}action=${action}\n`]),
  );
});

test('a host that is still on is not fenced, whatever the agent has said', async () => {
  await expect(fence(agentThatSays({}, on).runner, board, signal)).rejects.toThrow(
    'has not switched its host off',
  );
});

test('the exit code 2 alone does not mean off, and an error shows no password', async () => {
  const { runner } = agentThatSays({ code: 2, stderr: `Bad option ${board.password}!` });
  await expect(powerStatus(runner, board)).rejects.toMatchObject({ info: { cause: 'Bad option ***!' } });
});

test.each([{ password: 'x\naction=on' }, { agent: '/bin/sh' }, { options: { action: 'on' } }])(
  'refuses %j',
  async (wrong) => {
    const { runner, calls } = agentThatSays(on);
    await expect(powerStatus(runner, { ...board, ...wrong })).rejects.toMatchObject({
      kind: 'invalid-input',
    });
    expect(calls).toEqual([]);
  },
);
