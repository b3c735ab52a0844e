import pLimit from 'p-limit';
import pMap from 'p-map';
import { limits } from '../../../../../contract/limits.ts';
import { allSucceed, oneAtATime } from '../../../../../util/queue.ts';
import { agreedTime, type ObjectStore } from '../../../../../vault/objectStore.ts';
import { type Transport } from '../../../../adapters/linux/ssh/ssh.ts';
import { type Clock } from '../../../../ports/clock.ts';
import { type Range, split } from '../../../images/blocks.ts';
import { type Failures } from '../../remote/failures.ts';
import { connectWithin } from '../../remote/openWithin.ts';
import { giveBack } from '../../remote/spareMemory.ts';
import { messageBytes, storeCalls } from './storeCalls.ts';

/** Chunks of 64 KiB that are on their way, so that a distant machine does not wait for each. */
const inFlight = 64;

/** The store at the other end of `transport`. `name`: shown to admins. */
export const remoteStore = (
  transport: Transport,
  name: string,
  failures: Failures,
  clock: Pick<Clock, 'now'>,
): Promise<ObjectStore> =>
  connectWithin(transport, storeCalls, failures, async (connection) => {
    const [putting, reading] = [oneAtATime(), pLimit(8)];
    const ask = connection.ask.bind(connection);
    return {
      disk: (await ask('store.now', {})).disk,
      // The other end gathers an object in its memory.
      largestObject: limits.vaultSeal.value,
      now: async () => agreedTime(name, (await ask('store.now', {})).now, clock),
      put: (key, content, { lockUntil, pace } = {}) =>
        putting(async () => {
          let length = 0;
          const pieces = async function* (): AsyncGenerator<{ at: number; bytes: Buffer }> {
            for await (const chunk of content)
              for (const { start, end } of split([{ start: 0, end: chunk.length }], 128 * 1024)) {
                await pace?.(end - start);
                length += end - start;
                yield { at: length - (end - start), bytes: chunk.subarray(start, end) };
              }
          };
          await pMap(pieces(), (piece) => ask('store.gather', piece), { concurrency: inFlight });
          await ask('store.put', { key, length, lockUntil });
          return { key, version: 'null' };
        }),
      get: async ({ key }, start, end) => {
        const read = (range: Range): Promise<{ bytes: Buffer }> =>
          reading(() => ask('store.get', { key, start: range.start, length: range.end - range.start }));
        const pieces = (await allSucceed([...split([{ start, end }], messageBytes)].map(read))).map(
          ({ bytes }) => bytes,
        );
        const whole = Buffer.concat(pieces);
        for (const piece of pieces) giveBack(piece);
        if (whole.length !== end - start) throw failures.otherProgram();
        return whole;
      },
      async *list(prefix) {
        let next: number | undefined;
        do {
          const page = await ask('store.list', { prefix, next });
          yield* page.objects.map((object) => ({ ...object, version: 'null', isMarker: false }));
          next = page.next;
        } while (next !== undefined);
      },
      lockedUntil: async ({ key }) => (await ask('store.lockedUntil', { key })).until,
      setLock: async ({ key }, until) => (await ask('store.setLock', { key, until })).isDone,
      remove: async ({ key }) => (await ask('store.remove', { key })).isDone,
    };
  });
