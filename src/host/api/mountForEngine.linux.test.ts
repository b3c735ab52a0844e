import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createConnection, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../contract/errors.ts';
import { listen } from '../adapters/linux/machine/agentSocket.ts';
import { ChildRunner } from '../adapters/linux/runner/childRunner.ts';
import { withFileLock } from '../adapters/linux/runner/fileLock.ts';
import { heldHomesFolder } from '../agent/heldHomes.ts';
import type { Host } from '../host.ts';
import { FakeHost } from '../testing/fakeHost.ts';
import { runVmcl } from './cli/run.ts';
import { mounterFor } from './mountForEngine.ts';

const relay = fileURLToPath(new URL('../../../resources/host/bin/relay', import.meta.url));
const runner = new ChildRunner();

let folder: string;
/** As on a real host, between processes too. */
const exclusively: Host['exclusively'] = (what, work, waitS = 60) =>
  withFileLock(runner, join(folder, `${what}.lock`), waitS, work);
let door: Awaited<ReturnType<typeof listen>>;
let ending: AbortController;
let caller: Socket;
let calls: string[];
/** Carries out a mount. */
let mount: () => Promise<void>;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-mount-'));
  const script = (await readFile(relay, 'utf8'))
    .replace('/run/minime/agent.sock', join(folder, 'agent.sock'))
    // How long it waits for the agent: on a busy machine, the agent of this test may need more than 3 s.
    .replace('(1, 3)', '(1, 60)')
    .replace(`$node, '/usr/lib/minime/vmcl.cjs'`, `'/bin/echo', 'full program:'`);
  await writeFile(join(folder, 'relay'), script);
  const { host } = new FakeHost(folder);
  await mkdir(heldHomesFolder(host), { recursive: true });
  calls = [];
  mount = () => Promise.resolve();
  const quorumDisks = {
    ...host.quorumDisks,
    mount: async (home: string) => {
      calls.push(`mount ${home}`);
      await mount();
    },
    unmount: async (home: string) => void calls.push(`unmount ${home}`),
  };
  ending = new AbortController();
  const mounter = mounterFor({ ...host, quorumDisks, exclusively }, ending.signal);
  door = await listen(
    {
      handleCommand: () => Promise.resolve(),
      openConversation: () => (socket) => {
        caller = socket;
        return mounter('n1')(socket);
      },
    },
    join(folder, 'agent.sock'),
  );
  return () => door.close();
});
afterEach(() => rm(folder, { recursive: true }));

const vmcl = (): ChildProcess => spawn('perl', [join(folder, 'relay'), 'disk', 'mount', 'n1']);

async function resultOf(program: ChildProcess): Promise<{ code: unknown; stdout: string; stderr: string }> {
  const { stdout, stderr } = program;
  if (stdout === null || stderr === null) throw new Error('no output');
  const code = new Promise((resolve) => program.once('close', resolve));
  return { stdout: await text(stdout), stderr: await text(stderr), code: await code };
}

describe('vmcl disk mount', () => {
  it('has the agent mount the disk', async () => {
    expect(await resultOf(vmcl())).toEqual({ code: 0, stdout: '', stderr: '' });
    expect(calls).toEqual(['mount n1']);
  });

  it('fails with the reason, in one line', async () => {
    mount = () =>
      Promise.reject(new MinimeError({ kind: 'storage', message: 'It\nis gone.', remedy: 'Look.' }));
    expect(await resultOf(vmcl())).toEqual({ code: 5, stdout: '', stderr: 'It is gone. Look.\n' });
  });

  it('starts the full program if the agent ends meanwhile, which leaves the disk mounted', async () => {
    let finish: () => void = () => undefined;
    const begun = new Promise<void>((resolve) => {
      mount = () => {
        resolve();
        return new Promise((done) => {
          finish = done;
        });
      };
    });
    const result = resultOf(vmcl());
    await begun;
    ending.abort();
    const closed = door.close();
    expect(await result).toMatchObject({ code: 0, stdout: 'full program: disk mount n1\n' });
    finish();
    await closed;
    expect(calls).toEqual(['mount n1']);
  });

  it('leaves no disk mounted that the engine has given up, and mounts it for the next try', async () => {
    const program = vmcl();
    const killed = resultOf(program);
    mount = async () => {
      mount = () => Promise.resolve();
      const closed = once(caller, 'close');
      program.kill('SIGKILL');
      await closed;
    };
    await killed;
    expect(await resultOf(vmcl())).toMatchObject({ code: 0 });
    expect(calls).toEqual(['mount n1', 'unmount n1', 'mount n1']);
  });

  it('leaves the disk to the full program if that has started because the agent was too slow', async () => {
    await exclusively('mount-n1', async () => {
      const impatient = createConnection(join(folder, 'agent.sock')).resume();
      impatient.end('disk mount n1\n');
      await once(impatient, 'close');
    });
    await door.close();
    expect(calls).toEqual([]);
  });

  it('excludes the agent while the full program mounts the disk', async () => {
    const fake = new FakeHost(folder);
    const held: string[] = [];
    const mounting = async () => void held.push(...fake.held);
    const host = { ...fake.host, quorumDisks: { ...fake.host.quorumDisks, mount: mounting } };
    const [input, output, error] = [new PassThrough(), new PassThrough(), new PassThrough()];
    await runVmcl(host, ['disk', 'mount', 'n1'], { input, output, error }, () => undefined);
    expect(held).toEqual(['mount-n1']);
  });
});
