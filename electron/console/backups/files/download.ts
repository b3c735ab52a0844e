import { type FileChoice, lacksFinding } from '../../../../src/contract/backups/pointFiles.ts';
import type { OperationContext } from '../../operations/operations.ts';
import { NewFile } from './newFile.ts';
import type { OpenedPoint } from './openedPoint.ts';

const reportIntervalMs = 500;

/**
 * Saves files from a restore point to a folder on this computer. An interrupted download leaves nothing
 * behind.
 */
export async function download(
  point: Pick<OpenedPoint, 'call'>,
  choice: FileChoice,
  { folder, host }: { folder: string; host: string },
  { signal, step, finding }: OperationContext,
): Promise<void> {
  const { name, size } = await point.call('begin', choice);
  let file: NewFile | undefined;
  try {
    file = await NewFile.create(folder, name);
    step('save', { host, title: file.path, state: 'running', detail: progress(0, size) });
    let done = 0;
    let reportedAt = performance.now();
    for (;;) {
      signal.throwIfAborted();
      const { data: text, lacks } = await point.call('read', {});
      if (lacks !== undefined) finding(lacksFinding(lacks));
      const data = Buffer.from(text, 'base64');
      if (data.length === 0) break;
      await file.write(data);
      done += data.length;
      if (performance.now() - reportedAt < reportIntervalMs) continue;
      reportedAt = performance.now();
      step('save', { detail: progress(done, size) });
    }
    await file.finish();
    step('save', { state: 'done', detail: progress(done, undefined) });
  } catch (error) {
    if (file !== undefined) {
      step('save', { state: signal.aborted ? 'cancelled' : 'failed' });
      await file.discard();
    }
    await point.call('end', {}).catch(() => undefined);
    throw error;
  }
}

const mib = (bytes: number): string => (bytes / 2 ** 20).toFixed(1);

const progress = (done: number, size: number | undefined): string =>
  size === undefined ? `${mib(done)} MiB` : `${mib(done)} of ${mib(size)} MiB`;
