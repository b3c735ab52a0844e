import { userInfo } from 'node:os';
import { type Host, nodeNameOf } from '../../host.ts';

/** Who runs this command, as the history shows it. */
export const adminHere = async (host: Host): Promise<string> =>
  `${(await host.changeLog?.login())?.account ?? userInfo().username}@${await nodeNameOf(host)}`;
