// A worker thread of `zstd.ts`. The build bundles it by itself.

import { parentPort } from 'node:worker_threads';
import { ownMemory } from '../../../images/deadBuffers.ts';
import { carryOutZstd, type ZstdOrder } from './zstdWork.ts';

parentPort?.on('message', (order: ZstdOrder) => {
  void carryOutZstd(order).then((answer) =>
    parentPort?.postMessage(answer, answer.bytes === undefined ? [] : ownMemory(answer.bytes)),
  );
});
