import { expect, it } from 'vitest';
import type { Documents } from './documents.ts';
import type { EngineTools } from './engineTools.ts';
import { EngineParts } from './parts.ts';

it('asks a poison-pill disk for its times until it has answered', async () => {
  const answers = [{}, { watchdogS: 5, msgwaitS: 120 }];
  const tools = {
    sbdConfig: () => Promise.resolve({ devices: ['/dev/pill'] }),
    poisonPillDisk: (path: string) => Promise.resolve({ path, readable: true, slots: [] }),
    poisonPillTimes: () => Promise.resolve(answers.shift()),
  } as unknown as EngineTools;
  const parts = new EngineParts(tools, {} as Documents);
  const times = async () => {
    parts.outdateAll();
    return (await parts.sbd.get()).times;
  };
  expect(await times()).toEqual({});
  expect(await times()).toEqual({ watchdogS: 5, msgwaitS: 120 });
  expect(await times()).toEqual({ watchdogS: 5, msgwaitS: 120 });
});

it('has Pacemaker judge the cluster again only if the CIB has changed, or after a failure', async () => {
  let cib = 'a';
  const judged: string[] = [];
  const tools = {
    pacemaker: async (text: string) => {
      judged.push(text);
      if (judged.length === 1) throw new Error('too busy');
      return text;
    },
  } as unknown as EngineTools;
  const parts = new EngineParts(tools, { cib: () => Promise.resolve(cib) } as unknown as Documents);
  await expect(parts.pacemaker.get()).rejects.toThrow('too busy');
  for (const next of ['a', 'a', 'b']) {
    cib = next;
    parts.outdateCib();
    expect(await parts.pacemaker.get()).toBe(next);
  }
  expect(judged).toEqual(['a', 'a', 'b']);
});
