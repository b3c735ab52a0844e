import { release, type } from 'node:os';
import { count } from '../../../src/util/words.ts';
import { NewFile } from '../backups/files/newFile.ts';
import type { Clock } from '../clock.ts';
import type { CallsOf } from '../dispatch.ts';
import type { OperationContext, Operations } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { type HostReport, nameOf, reportOf } from './hostReport.ts';
import { supportText } from './supportText.ts';

interface SupportOptions {
  sessions: Pick<Sessions, 'views' | 'get'>;
  operations: Operations;
  /** Folder where downloads are saved. */
  folder: () => Promise<string>;
  clock: Clock;
  /** What the file says about this console. */
  app: object;
}

export function createSupportCalls(options: SupportOptions): CallsOf<'support'> {
  return {
    'support.save': () => ({
      operationId: options.operations.start({
        kind: 'download',
        title: 'Save a support file',
        changes: ['support-file'],
        run: (context) => save(options, context),
      }),
    }),
  };
}

/** Leaves nothing behind if it fails or is cancelled. */
async function save({ sessions, operations, folder, clock, app }: SupportOptions, context: OperationContext) {
  const { signal, step } = context;
  const at = clock.now();
  const time = new Date(at).toISOString().slice(0, 19).replaceAll(':', '-');
  const file = await NewFile.create(await folder(), `minime-support-${time}.txt`);
  try {
    step('save', { host: null, title: file.path, state: 'running' });
    const hosts = await askHosts(sessions, context);
    const platform = `${type()} ${release()} ${process.arch}`;
    const { node, electron } = process.versions;
    const content = { at, app: { ...app, platform, node, electron }, operations: operations.list(), hosts };
    for (const text of supportText(content)) {
      signal.throwIfAborted();
      await file.write(Buffer.from(text));
    }
    await file.finish();
    step('save', { state: 'done' });
  } catch (error) {
    step('save', { state: signal.aborted ? 'cancelled' : 'failed' });
    await file.discard();
    throw error;
  }
}

/** All at once, so that the time limits of silent hosts do not add up. */
function askHosts(
  sessions: SupportOptions['sessions'],
  { signal, step, finding }: OperationContext,
): Promise<HostReport[]> {
  const all = sessions.views().map(({ entry }) => sessions.get(entry.id));
  let ended = 0;
  const showProgress = (): void => step('save', { detail: `${ended} of ${count(all.length, 'host')}` });
  showProgress();
  return Promise.all(
    all.map(async (session, index) => {
      const [id, host] = [`host-${index}`, nameOf(session.view())];
      step(id, { host, title: 'Read versions and log', state: 'running' });
      const report = await reportOf(session, signal);
      const { error } = report;
      step(id, { state: signal.aborted ? 'cancelled' : error === undefined ? 'done' : 'failed' });
      if (error !== undefined && !signal.aborted) {
        const title = `The support file lacks the log of ${host}.`;
        finding({
          id: 'host-left-out',
          severity: 'warning',
          host,
          title,
          cause: error.message,
          remedy: error.remedy,
        });
      }
      ended += 1;
      showProgress();
      return report;
    }),
  );
}
