import { posix } from 'node:path';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { withLineBreak } from '../../../../src/provision/namesInLines.ts';
import { firstOf } from '../../../../src/util/words.ts';
import { type Node } from '../context.ts';
import { outputUnless, testPath } from '../facts/answers.ts';
import { type Probe } from '../facts/probe.ts';

const DEFINITIONS = '/etc/libvirt/qemu';

/** Running or not, such a VM needs the host program and the cluster key. Reads libvirt's files, since a removal must work without either. */
export async function mustHaveCopiedDisks({ name: host }: Node, probe: Probe): Promise<void> {
  if (!(await testPath(probe, '-d', DEFINITIONS))) return;
  const argv = [
    'grep',
    '-rlF',
    '--include=*.xml',
    `--exclude=${withLineBreak}`,
    '/restore-points.sock',
    DEFINITIONS,
  ];
  const vms = ((await outputUnless(probe, 1, argv)) ?? '')
    .split('\n')
    .filter(Boolean)
    .map((path) => posix.basename(path, '.xml'));
  if (vms.length > 0)
    throw new MinimeError({
      kind: 'busy',
      host,
      message: `Nothing was removed, because the disks of ${firstOf(vms, 3)} on ${host} are not yet copied from a restore point.`,
      cause: 'Without Minime, they could not be read.',
      remedy: 'Let the VM run until they are. If you do not need it, undefine it.',
    });
}
