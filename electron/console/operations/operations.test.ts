import pino from 'pino';
import { describe, expect, test } from 'vitest';
import type { ConsoleEvent } from '../../../src/contract/console-api/consoleApi.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { createEventHub } from '../events.ts';
import { manualClock } from '../testing/manualClock.ts';
import { createOperations, type OperationRequest } from './operations.ts';
import { createOperationsLog, noOperations, type OperationsFile } from './operationsLog.ts';

const logger = pino({ level: 'silent' });

/** A file in memory. */
function operationsFile() {
  const written: OperationsFile[] = [];
  const file = {
    written,
    write: async (value: OperationsFile) => void written.push(structuredClone(value)),
  };
  return file;
}

function setUp(initial: OperationsFile = noOperations) {
  const clock = manualClock(100);
  const events = createEventHub(true);
  const seen: ConsoleEvent[] = [];
  events.onEvent((event) => seen.push(event));
  const file = operationsFile();
  const log = createOperationsLog(initial, { file, logger });
  const operations = createOperations({ events, clock, logger, log });
  const request = (run: OperationRequest['run'], changes: string[] = []): OperationRequest => ({
    kind: 'deploy',
    title: 'Deploy demo',
    clusterName: 'demo',
    changes,
    run,
  });
  const ended = async (id: string) => {
    while (operations.list().find((one) => one.id === id)?.endedAt === undefined) await Promise.resolve();
    return operations.list().find((one) => one.id === id);
  };
  return { file, clock, operations, seen, request, ended };
}

describe('an operation', () => {
  test('reports its steps with times, and its outcome', async () => {
    const { clock, operations, seen, request, ended } = setUp();
    const id = operations.start(
      request(async ({ step, finding }) => {
        step('a', { host: 'n1', title: 'Install packages', state: 'waiting' });
        step('b', { host: null, title: 'Start the cluster', state: 'waiting' });
        clock.set(200);
        step('a', { state: 'running' });
        step('a', { detail: 'corosync' });
        clock.set(300);
        step('a', { state: 'done' });
        finding({ id: 'space', severity: 'info', title: 'Found' });
        await Promise.resolve();
      }),
    );
    const operation = await ended(id);
    expect(operation).toMatchObject({
      state: 'done',
      startedAt: 100,
      endedAt: 300,
      clusterName: 'demo',
      findings: [{ id: 'space' }],
      steps: [
        {
          id: 'a',
          host: 'n1',
          title: 'Install packages',
          state: 'done',
          startedAt: 200,
          endedAt: 300,
          detail: 'corosync',
        },
        { id: 'b', host: null, state: 'waiting' },
      ],
    });
    expect(seen.filter((event) => event.name === 'operation.step')).toHaveLength(5);
    expect(seen.at(-1)).toMatchObject({ name: 'operation.changed', data: { state: 'done' } });
  });

  test('keeps the reason of a failure', async () => {
    const { operations, request, ended } = setUp();
    const id = operations.start(
      request(() => Promise.reject(new MinimeError({ kind: 'storage', host: 'n1', message: 'Disk full.' }))),
    );
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { kind: 'storage', host: 'n1' } });
  });

  test('fails normally if it throws synchronously', async () => {
    const { operations, request, ended } = setUp();
    const id = operations.start(
      request(() => {
        throw new Error('defect');
      }),
    );
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { kind: 'internal' } });
  });

  test('is cancelled through its signal', async () => {
    const { operations, request, seen, ended } = setUp();
    const id = operations.start(
      request(
        ({ signal }) =>
          new Promise((_, reject) => {
            signal.addEventListener('abort', () =>
              reject(new MinimeError({ kind: 'cancelled', message: 'Cancelled.' })),
            );
          }),
      ),
    );
    operations.cancel(id);
    operations.cancel(id);
    const operation = await ended(id);
    expect(operation?.state).toBe('cancelled');
    expect(operation?.error).toBeUndefined();
    const states = seen.flatMap((event) => (event.name === 'operation.changed' ? [event.data.state] : []));
    expect(states).toEqual(['running', 'cancelling', 'cancelled']);
  });

  test('counts as failed if it fails for another reason while being cancelled', async () => {
    const { operations, request, ended } = setUp();
    const id = operations.start(
      request(
        ({ signal }) =>
          new Promise((_, reject) => {
            signal.addEventListener('abort', () =>
              reject(new MinimeError({ kind: 'storage', message: 'Disk full.' })),
            );
          }),
      ),
    );
    operations.cancel(id);
    expect((await ended(id))?.state).toBe('failed');
  });

  test('prevents a second one on the same host while it runs', async () => {
    const { operations, request, ended } = setUp();
    let finish: () => void = () => undefined;
    const running = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const id = operations.start(request(() => running, ['h1', 'h2']));
    expect(() => operations.start(request(() => running, ['h2']))).toThrow('still running');
    operations.start(request(() => running, ['h3']));
    expect(() => operations.dismiss(id)).toThrow('still running');
    finish();
    await ended(id);
    operations.start(request(() => running, ['h2']));
    operations.dismiss(id);
    expect(operations.list().some((one) => one.id === id)).toBe(false);
    expect(() => operations.cancel(id)).toThrow('not known');
  });

  test('stays on the list when finished, up to thirty', async () => {
    const { operations, request, seen, ended } = setUp();
    const ids: string[] = [];
    for (let count = 0; count < 33; count++) {
      const id = operations.start(request(() => Promise.resolve()));
      ids.push(id);
      await ended(id);
      await Promise.resolve();
    }
    expect(operations.list().map((one) => one.id)).toEqual(ids.slice(3));
    expect(seen.filter((event) => event.name === 'operation.removed')).toHaveLength(3);
  });

  test('is not forgotten as soon as it ends because many others started later', async () => {
    const { clock, operations, request, ended } = setUp();
    let finish: () => void = () => undefined;
    const running = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const long = operations.start(request(() => running));
    for (let count = 0; count < 30; count++) await ended(operations.start(request(() => Promise.resolve())));
    clock.set(200);
    finish();
    await new Promise((resolve) => setImmediate(resolve));
    expect(operations.list().map((one) => one.id)).toContain(long);
    expect(operations.list()).toHaveLength(30);
  });

  test('is awaited when the core is closed', async () => {
    const { operations, request } = setUp();
    let cleanedUp = false;
    operations.start(
      request(async ({ signal }) => {
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
        await Promise.resolve();
        cleanedUp = true;
      }),
    );
    await operations.dispose();
    expect(cleanedUp).toBe(true);
  });

  test('is shown as interrupted by the next console if this one ends first', async () => {
    const first = setUp();
    const id = first.operations.start(
      first.request(async ({ step }) => {
        step('a', { host: 'n1', title: 'Install packages', state: 'done' });
        first.clock.set(250);
        step('b', { host: 'n1', title: 'Start the engine', state: 'running' });
        await new Promise(() => undefined);
      }),
    );
    await new Promise((resolve) => setImmediate(resolve));
    // The first console dies here and none of its code runs any more.
    const second = setUp(first.file.written.at(-1));
    expect(second.operations.list()).toMatchObject([
      {
        id,
        title: 'Deploy demo',
        state: 'failed',
        startedAt: 100,
        endedAt: 250,
        steps: [{ state: 'done' }, { state: 'cancelled' }],
        error: { message: 'Minime was closed while this was in progress.' },
      },
    ]);
    // The interrupted operation blocks no other and can be dismissed.
    second.operations.start(second.request(async () => undefined, ['n1']));
    second.operations.dismiss(id);
    await second.operations.dispose();
    expect(second.file.written.at(-1)?.operations.map((each) => each.id)).not.toContain(id);
  });

  test.each([
    ['deploy', 'Run it again'],
    // Running it again would reboot the host once more and then leave it in maintenance, as it was found.
    ['host-power', 'in maintenance'],
    ['drill', 'history'],
    ['vm-migration', 'Look at the VMs'],
  ] as const)('gives advice that fits if a %s was interrupted', (kind, advice) => {
    const operation = { id: 'o1', kind, title: '', state: 'running' as const, startedAt: 1 };
    const { operations } = setUp({ format: 1, operations: [{ ...operation, steps: [], findings: [] }] });
    expect(operations.list()[0]?.error?.remedy).toContain(advice);
  });

  test('continues if it cannot be saved', async () => {
    const { operations, file, request, ended } = setUp();
    file.write = () => Promise.reject(new Error('no space left on device'));
    const id = operations.start(request(async ({ step }) => step('a', { state: 'done' })));
    expect(await ended(id)).toMatchObject({ state: 'done' });
  });
});
