import { MinimeError } from '../../../../src/contract/errors.ts';
import { memberSession } from '../../clusters/ask.ts';
import type { CallsOf } from '../../dispatch.ts';
import type { Operations } from '../../operations/operations.ts';
import type { Sessions } from '../../sessions/sessions.ts';
import { download } from './download.ts';
import { cleanName } from './fileNames.ts';
import { OpenedPoint } from './openedPoint.ts';

type FileCalls = CallsOf<'files'>;

interface FileCallsOptions {
  sessions: Sessions;
  operations: Operations;
  /** Folder where downloads are saved. */
  folder: () => Promise<string>;
}

/** A restore point that an admin is browsing. */
interface Opened {
  node: string;
  end: AbortController;
  point: Promise<OpenedPoint>;
  /** Closed by the admin during a download: it ends once the download has finished. */
  isClosing: boolean;
  isDownloading: boolean;
}

/** The calls about files inside restore points. */
export function createFileCalls({ sessions, operations, folder }: FileCallsOptions): FileCalls {
  const all = new Map<string, Opened>();
  const find = (id: string): Opened => {
    const opened = all.get(id);
    if (opened === undefined || opened.isClosing) throw notOpen();
    return opened;
  };
  const end = (id: string): void => {
    all.get(id)?.end.abort();
    all.delete(id);
  };
  /**
   * Closes the other restore points open on this host, since a reloaded page does not close its own, and a
   * host allows few sessions and has memory for few appliances. Throws if one of them is downloading.
   */
  const makeRoom = (node: string): void => {
    for (const [id, opened] of all) {
      if (opened.node !== node) continue;
      if (opened.isDownloading) throw busy(node);
      end(id);
    }
  };
  return {
    async 'files.open'({ id, clusterId, node, ...where }) {
      makeRoom(node);
      const stop = new AbortController();
      const point = OpenedPoint.start(memberSession(sessions, clusterId, node).remote(), node, stop.signal);
      all.set(id, { node, end: stop, point, isClosing: false, isDownloading: false });
      try {
        return await (await point).call('open', where);
      } catch (error) {
        end(id);
        throw error;
      }
    },
    async 'files.list'({ id, ...place }) {
      const { node, point, isDownloading } = find(id);
      if (isDownloading) throw busy(node);
      return await (await point).call('list', place);
    },
    'files.download'({ id, ...choice }) {
      const opened = find(id);
      const { node } = opened;
      if (opened.isDownloading) throw busy(node);
      const [first = '', ...others] = choice.names;
      const run = async (operation: Parameters<typeof download>[3]): Promise<void> => {
        try {
          await download(await opened.point, choice, { folder: await folder(), host: node }, operation);
        } finally {
          opened.isDownloading = false;
          if (opened.isClosing) end(id);
        }
      };
      opened.isDownloading = true;
      const more = others.length === 0 ? '' : ` and ${others.length} more`;
      const title = `Download ${cleanName(first)}${more}`;
      return { operationId: operations.start({ kind: 'download', title, changes: [id], run }) };
    },
    'files.close'({ id }) {
      const opened = all.get(id);
      if (opened?.isDownloading === true) opened.isClosing = true;
      else end(id);
      return {};
    },
  };
}

const notOpen = (): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: 'The restore point is no longer open.',
    remedy: 'Open it again.',
  });

const busy = (host: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    host,
    message: `Files are being downloaded from a restore point on ${host}.`,
    remedy: 'Wait for the end of the download, or cancel it under Activity.',
  });
