import { z } from 'zod';
import type { Runner } from '../../../../../ports/runner.ts';
import { parseJson } from '../../../../../util/json.ts';
import { asQemu } from '../../processes/asQemu.ts';

/** The agent runs at a higher priority than VMs, and so would its tools. This takes them to the lowest. */
export const leisurely = ['nice', '-n', '39'];

/** Slower storage would be no use to a VM. */
const answerMs = 10_000;

const chainSchema = z.array(z.object({ filename: z.string() })).min(1);

export interface ImageView {
  /** Why it cannot be read. Absent if it can. */
  problem?: string;
  isWritable: boolean;
  /** Paths of the image and of those below it. */
  chain: string[];
}

/** Prints whether the file can be written, then runs the rest. One process is cheaper than two. */
const script = 'test -w "$1" && echo yes || echo no; shift; exec "$@"';

/**
 * Looks at an image and at those below it, without writing. If root can access a file, libvirt gives it to QEMU's
 * user. If root cannot, as on many NFS exports, that user must be able to access it. Rejects with `timeout` if the
 * storage does not answer.
 */
export async function lookAtImage(
  runner: Pick<Runner, 'run'>,
  path: string,
  format: string,
): Promise<ImageView> {
  // The format must be explicit: if qemu-img detected it, a guest could have it open any file of this host by writing
  // an image header to its disk.
  const info = ['qemu-img', 'info', '--backing-chain', '-U', '--output=json', '-f', format, path];
  const argv = ['sh', '-c', script, 'sh', path, ...leisurely, ...info];
  const look = async (command: readonly string[]): Promise<ImageView> => {
    const { code, stdout, stderr } = await runner.run(command, { timeoutMs: answerMs, onStorage: true });
    const [writable, ...rest] = stdout.split('\n');
    const chain = chainSchema.safeParse(parseJson(rest.join('\n'))).data?.map(({ filename }) => filename);
    return {
      ...(code === 0 ? {} : { problem: stderr.trim().replace(/^qemu-img: /, '') }),
      isWritable: writable === 'yes',
      chain: chain ?? [path],
    };
  };
  const asRoot = await look(argv);
  const isDenied = asRoot.problem?.includes('Permission denied') === true;
  if (asRoot.problem === undefined ? asRoot.isWritable : !isDenied) return asRoot;
  const other = await look(await asQemu(argv));
  return isDenied ? other : { ...asRoot, isWritable: other.isWritable };
}
