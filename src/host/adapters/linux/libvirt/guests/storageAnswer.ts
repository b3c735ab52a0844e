import { constants } from 'node:os';
import { toErrorInfo } from '../../../../../contract/errors.ts';
import { probeStartCommand } from '../../../../../provision/directIo.ts';
import type { StorageAnswer } from '../../../../ports/guests.ts';
import type { VmDisk } from '../../../../ports/hypervisor.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { asQemu } from '../processes/asQemu.ts';

const { EACCES, EINVAL, ENOENT } = constants.errno;

/** Reads a block of each disk of a VM, and of the images below them. */
export async function storageAnswer(
  runner: Pick<Runner, 'run'>,
  disks: readonly VmDisk[],
): Promise<StorageAnswer> {
  const answers = await Promise.all(
    disks.flatMap(({ source, device, below = [] }) => {
      if (source === undefined || (device !== 'disk' && device !== 'lun')) return [];
      if (source.kind !== 'file' && source.kind !== 'block') return [Promise.resolve('unknown' as const)];
      const paths = [source.path, ...below.filter((path) => path.startsWith('/'))];
      return paths.map((path) => answerOf(runner, path));
    }),
  );
  return answers.includes('stalls') ? 'stalls' : answers.includes('unknown') ? 'unknown' : 'answers';
}

async function answerOf(runner: Pick<Runner, 'run'>, path: string): Promise<StorageAnswer> {
  const run = async (argv: readonly string[]): Promise<number> =>
    (await runner.run(argv, { onStorage: true })).code;
  try {
    // The cache would answer for storage that is dead.
    let code = await run(probeStartCommand(path));
    // An NFS server may refuse root.
    if (code === EACCES) code = await run(await asQemu(probeStartCommand(path)));
    // This file system offers no way around its cache.
    if (code === EINVAL) return (await run(['head', '-c', '1', '--', path])) === 0 ? 'answers' : 'unknown';
    if (code === EACCES || code === ENOENT) return 'unknown';
    return code <= 1 ? 'answers' : 'stalls';
  } catch (error) {
    return toErrorInfo(error).kind === 'timeout' ? 'stalls' : 'unknown';
  }
}
