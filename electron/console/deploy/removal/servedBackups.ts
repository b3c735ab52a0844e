import { programFolder } from '../../../../src/contract/hostPaths.ts';
import { withoutLineBreak } from '../../../../src/provision/namesInLines.ts';
import { firstOf } from '../../../../src/util/words.ts';
import type { DeployContext, Node } from '../context.ts';
import { probeOf } from '../facts/probe.ts';

const MOST_HOMES = 1000;

/** True if other hosts keep backups here over SSH. The program that serves them needs Node.js and qemu-img. Says so. */
export async function servesBackups(
  node: Node,
  { signal, reporter }: Pick<DeployContext, 'signal' | 'reporter'>,
): Promise<boolean> {
  const probe = probeOf(node.remote, signal);
  const accounts = ((await probe.text('/etc/passwd')) ?? '').split('\n');
  const homes = new Set(
    accounts.map((line) => line.split(':')[5] ?? '').filter((home) => home.startsWith('/')),
  );
  if (homes.size === 0) return false;
  const folders = [...homes].slice(0, MOST_HOMES).map((home) => `${home}/${programFolder}`);
  // Its exit code says nothing: most of these folders do not exist.
  const { stdout } = await probe.exec(
    'find',
    ...folders,
    '-maxdepth',
    '1',
    '-name',
    'vmcl-*.cjs',
    ...withoutLineBreak,
  );
  const programs = stdout.match(/[^\n]+/g);
  if (programs === null) return false;
  reporter.finding({
    id: 'packages-kept',
    severity: 'info',
    host: node.name,
    title: `Node.js and the packages that deployment installed stay on ${node.name}.`,
    cause: `Other hosts keep backups there, through ${firstOf(programs, 3)}.`,
    remedy: 'Remove them by hand once no host does.',
  });
  return true;
}
