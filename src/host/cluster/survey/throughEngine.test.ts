import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { HostConfig } from '../../../contract/host-api/manifest.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { EngineQuestions, surveyThroughEngine } from './throughEngine.ts';

const web = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const db = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
let folder = '';
let fake: FakeHost;
let elapsed = 0;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-questions-'));
  fake = new FakeHost(folder);
  fake.engine = { ...fake.engine, members: [{ name: 'n1', nodeId: 1, online: true }] };
  fake.define(web, 'web');
  fake.define(db, 'db');
  elapsed = 0;
  fake.host.clock.elapsed = () => elapsed;
});
afterEach(() => rm(folder, { recursive: true }));

/** Asks these hosts about web. `meanwhile` runs during each pause of the asker. */
const ask = (meanwhile: () => Promise<void>, hosts = ['n1']) => {
  const sleep = async (ms: number): Promise<void> => {
    if (ms > 1000) return await new Promise(() => undefined);
    elapsed += ms;
    await meanwhile();
  };
  const asker = { ...fake.host, clock: { ...fake.host.clock, sleep } };
  return surveyThroughEngine(asker, hosts, { vms: [web], timeoutMs: 5000 });
};

describe('a question through the cluster engine', () => {
  it('is answered with what the host knows of these VMs, and leaves nothing behind', async () => {
    const questions = new EngineQuestions(fake.host);
    const answer = await ask(() => questions.look());
    expect(answer).toMatchObject([{ host: 'n1', running: [{ uuid: web }], defined: [web] }]);
    expect(fake.documents.size).toBe(0);
  });

  it('is one document for all silent hosts, which are removed with their answers in one change', async () => {
    const names = ['n1', 'n2', 'n3'];
    fake.engine = {
      ...fake.engine,
      members: names.map((name, index) => ({ name, nodeId: index + 1, online: true })),
    };
    const changes: string[] = [];
    const engine = { ...fake.host.engine };
    fake.host.engine.createDocument = (name, text) => {
      changes.push(name.replace(/^question-[0-9a-f-]+/, 'question'));
      return engine.createDocument(name, text);
    };
    fake.host.engine.removeDocuments = (prefix) => {
      changes.push('removed');
      return engine.removeDocuments(prefix);
    };
    const agents = names.slice(0, 2).map((nodeName) => {
      const config = async () => ({ ...(await fake.host.config()), nodeName }) as HostConfig;
      return new EngineQuestions({ ...fake.host, config });
    });
    const answers = await ask(async () => {
      for (const agent of agents) await agent.look();
    }, names);
    // The agent of n3 does not run.
    expect(answers.map(({ host }) => host)).toEqual(['n1', 'n2']);
    expect(changes).toEqual(['question', 'question.n1', 'question.n2', 'removed']);
    expect(fake.documents.size).toBe(0);
  });

  it('keeps the answers that came before the cluster engine failed', async () => {
    fake.host.engine.removeDocuments = () => Promise.reject(new TypeError('not what cibadmin prints'));
    const questions = new EngineQuestions(fake.host);
    expect(await ask(() => questions.look())).toHaveLength(1);
  });

  it('has no answer if the host is silent, or no member any more', async () => {
    expect(await ask(() => Promise.resolve())).toEqual([]);
    expect(elapsed).toBe(5000);
    const leaves = async (): Promise<void> => {
      fake.engine = { ...fake.engine, members: [] };
    };
    expect(await ask(leaves)).toEqual([]);
    expect(elapsed).toBe(5500);
    expect(fake.documents.size).toBe(0);
  });

  it('has no answer if the cluster engine fails', async () => {
    fake.host.engine.createDocument = () => Promise.reject(new TypeError('not what cibadmin prints'));
    expect(await ask(() => Promise.resolve())).toEqual([]);
  });

  it('is removed if its asker has died', async () => {
    fake.documents.set('question-x', JSON.stringify({ hosts: ['n0', 'n1'], vms: [web] }));
    const questions = new EngineQuestions(fake.host);
    await questions.look();
    expect([...fake.documents.keys()]).toEqual(['question-x', 'question-x.n1']);
    elapsed += 60_000;
    await questions.look();
    expect(fake.documents.size).toBe(0);
    fake.documents.set('question-y.n1', '{}');
    await questions.look();
    expect(fake.documents.size).toBe(0);
  });

  it('keeps the answer of a host whose name ends like that of another one', async () => {
    fake.documents.set('question-x', JSON.stringify({ hosts: ['kvm.n1'], vms: [web] }));
    fake.documents.set('question-x.kvm.n1', '{}');
    await new EngineQuestions(fake.host).look();
    expect([...fake.documents.keys()]).toEqual(['question-x', 'question-x.kvm.n1']);
  });
});
