import { expect, test } from 'vitest';
import { endAlarm, raiseAlarm } from './alarm.ts';

const web = { uuid: '1', name: 'web' };
const db = { uuid: '2', name: 'db' };

const worldWith = (documents: Map<string, string>) =>
  ({
    engine: {
      documents: async () => documents,
      createDocument: async (name: string, text: string) =>
        !documents.has(name) && documents.set(name, text).has(name),
      removeDocument: async (name: string) => documents.delete(name),
    },
    log: { warn: () => expect.unreachable() },
  }) as unknown as Parameters<typeof endAlarm>[0];

test('an alarm collects the VMs of all its notifications, and ends once', async () => {
  const world = worldWith(new Map());
  for (const vms of [[web], [], [db, web]]) await raiseAlarm(world, 'n1', vms);
  expect(await endAlarm(world, 'n1')).toEqual([web, db]);
  expect(await endAlarm(world, 'n1')).toBeUndefined();
});

test('an alarm of release 0.4.1 ends too, and names no VM', async () => {
  const documents = new Map([['alarm-n1', 'told']]);
  expect(await endAlarm(worldWith(documents), 'n1')).toEqual([]);
  expect(documents.size).toBe(0);
});
