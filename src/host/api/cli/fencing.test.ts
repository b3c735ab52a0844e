import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { readJournal } from '../../cluster/history/journal.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { exitCodes } from './exitCodes.ts';
import { runVmcl } from './run.ts';

async function run(
  command: string,
  typed: string,
  prepare: (fake: FakeHost) => void = () => undefined,
  onEnd: () => void = () => undefined,
) {
  const folder = await mkdtemp(`${tmpdir()}/minime-fencing-`);
  onTestFinished(() => rm(folder, { recursive: true }));
  const fake = new FakeHost(folder);
  fake.engine = {
    ...fake.engine,
    ...{ engine: 'running', quorate: true, localNode: 'n1' },
    members: ['n1', 'n2'].map((name, index) => ({
      name,
      nodeId: index + 1,
      online: name === 'n1' || command === 'fence',
    })),
  };
  prepare(fake);
  const output = new PassThrough();
  const terminal = { input: Readable.from([typed]), output, error: output };
  const codes: number[] = [];
  await runVmcl(fake.host, [command, 'n2'], terminal, (exitCode) => {
    codes.push(exitCode);
    onEnd();
  });
  output.end();
  return { fake, codes, said: await text(output) };
}

it.each([
  ['n2\n', exitCodes.done, ['n2'], 'n2 counts as fenced'],
  ['n3\n', exitCodes.usage, [], 'Nothing was done'],
  ['', exitCodes.usage, [], 'Nothing was done'],
])('confirms that a host is off only if its name is typed: %j', async (typed, code, confirmed, expected) => {
  const { fake, codes, said } = await run('confirm-off', typed);
  expect(codes).toEqual([code]);
  expect(fake.confirmed).toEqual(confirmed);
  expect(said).toContain(expected);
});

it.each([
  ['n2\n', exitCodes.done, ['n2'], 'n2 was fenced'],
  ['n3\n', exitCodes.usage, [], 'Nothing was done'],
])('fences a host only if its name is typed: %j', async (typed, code, fenced, expected) => {
  const { fake, codes, said } = await run('fence', typed);
  expect(codes).toEqual([code]);
  expect(fake.fenced).toEqual(fenced);
  expect(said).toContain(expected);
});

it.each([
  ['fence', 'An admin fenced n2.'],
  ['confirm-off', 'An admin confirmed that n2 is off: it counts as fenced.'],
])('records who used %s', async (command, event) => {
  const { fake } = await run(command, 'n2\n');
  const { events } = await readJournal(fake.host);
  expect(events).toMatchObject([{ text: event, by: expect.stringMatching(/.@n1$/) as string }]);
});

it.each(['fence', 'confirm-off'])(
  '%s ends only when the other hosts have it in their history',
  async (command) => {
    const happened: string[] = [];
    const slowPeers = (fake: FakeHost): void => {
      const { config } = fake;
      if (config !== undefined) fake.config = { ...config, dispatch: { port: 1, hosts: { n1: [], n3: [] } } };
      fake.host.peers.call = async (host, call) => {
        await setImmediate();
        happened.push(`${host} ${call}`);
        return {} as never;
      };
    };
    await run(command, 'n2\n', slowPeers, () => happened.push('end'));
    expect(happened).toEqual(['n3 events.note', 'end']);
  },
);

it('says why a host could not be fenced', async () => {
  const { codes, said } = await run('fence', 'n2\n', (fake) => {
    fake.fence = () =>
      Promise.reject(new MinimeError({ kind: 'tool-failed', message: 'No device answers.' }));
  });
  expect(codes).toEqual([exitCodes.failed]);
  expect(said).toContain('n2 was not fenced. No device answers.');
});

it.each([
  ['confirm-off', { n1: true, n2: true }, 'n1', 'n2 is up'],
  ['confirm-off', { n1: true, n2: true }, 'n2', 'n2 is up'],
  ['confirm-off', { n1: true, n3: false }, 'n1', 'There is no host n2'],
  ['fence', { n1: true, n3: true }, 'n1', 'There is no host n2'],
  ['fence', { n1: true, n2: true }, 'n2', 'n2 cannot test its own fencing'],
])('%s refuses before it asks anything: %j on %s', async (command, online, localNode, expected) => {
  const members = Object.entries(online).map(([name, isUp], nodeId) => ({ name, nodeId, online: isUp }));
  const { said } = await run(command, 'n2\n', (fake) => {
    fake.engine = { ...fake.engine, localNode, members };
  });
  expect(said).toContain(expected);
  expect(said).not.toContain('to confirm');
});
