import { z } from 'zod';
import { MinimeError } from '../../../contract/errors.ts';
import { type Board, boardSchema } from '../../../contract/vmware/board.ts';
import { seal, unseal } from '../../cluster/notify/seal.ts';
import type { Host } from '../../host.ts';
import { parseJson } from '../../util/json.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';

/** By host, sealed with the cluster key. No section shows this document. */
const boards = new SharedDocument(
  'esxi-boards',
  z.object({ sealed: z.array(z.tuple([z.string(), z.string()])) }),
  { sealed: [] },
  'The list of management boards',
);

export async function keepBoards(host: Host, changes: Record<string, Board | null>): Promise<void> {
  const key = await host.clusterKey();
  const added = Object.entries(changes).flatMap(([name, board]): [string, string][] =>
    board === null ? [] : [[name, seal(JSON.stringify(board), key)]],
  );
  await boards.change(host.engine, ({ sealed }) => ({
    sealed: [...sealed.filter(([name]) => !Object.hasOwn(changes, name)), ...added],
  }));
}

export async function boardOf(host: Host, name: string): Promise<Board> {
  const sealed = new Map((await boards.read(host.engine)).sealed).get(name) ?? '';
  const board = boardSchema.safeParse(parseJson(unseal(sealed, await host.clusterKey()) ?? '')).data;
  if (board !== undefined) return board;
  throw new MinimeError({
    kind: 'not-found',
    message: `Minime knows no management board of ${name}.`,
    remedy: 'Enter its board.',
  });
}
