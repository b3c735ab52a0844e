// A worker thread of `zstd.ts`. The build bundles it by itself.

import { parentPort } from 'node:worker_threads';
import { free, ownMemory } from '../deadBuffers.ts';
import { carryOutZstd, type ZstdRequest } from './zstdWork.ts';

parentPort?.on('message', (request: ZstdRequest) => {
  void carryOutZstd(request).then((answer) => {
    for (const part of request.parts) free(part);
    parentPort?.postMessage(
      answer,
      (answer.made ?? []).flatMap((bytes) => (bytes === undefined ? [] : ownMemory(bytes))),
    );
  });
});
