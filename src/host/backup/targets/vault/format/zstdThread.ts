// A worker thread of `zstd.ts`. The build bundles it by itself.

import { parentPort } from 'node:worker_threads';
import { ownMemory } from '../../../images/deadBuffers.ts';
import { carryOutZstd, type ZstdRequest } from './zstdWork.ts';

parentPort?.on('message', (request: ZstdRequest) => {
  void carryOutZstd(request).then((answer) =>
    parentPort?.postMessage(answer, answer.bytes === undefined ? [] : ownMemory(answer.bytes)),
  );
});
