import { expect, it } from 'vitest';
import { execute } from '../execute/execute.ts';
import { wipeQuorumDisk } from '../removal/wipe.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { formatSteps } from './quorumDisks.ts';

const context = {
  signal: new AbortController().signal,
  reporter: { step: () => undefined, finding: () => undefined },
};

/** Only the path test `passes` succeeds, and whatever exists holds an XFS. */
function cluster(passes) {
  const quorumDisks = { kind: 'image', folder: '/srv/vms', sizeMiB: 64 };
  const {
    design,
    hosts: [remote],
  } = deployedCluster({ ...specOf(2), quorumDisks });
  remote.answer = (argv) => {
    if (argv.includes('minime-test')) return { code: passes.every((word) => argv.includes(word)) ? 0 : 1 };
    return argv.join().includes('blkid') ? { stdout: `DEVNAME=${argv.at(-1)}\nTYPE=xfs\n` } : undefined;
  };
  return {
    design,
    changes: () => remote.commands.filter((each) => /^(install|fallocate|mkfs|mv|rm .*img$)/.test(each)),
  };
}

it('an image that has got data since the checks is not formatted', async () => {
  const { design, changes } = cluster(['-e', '/srv/vms/quorum-n1.img']);
  await expect(execute(formatSteps(design), context)).rejects.toThrow('holds data and was not formatted');
  expect(changes()).toEqual([]);
});

it('an image is not formatted through a link', async () => {
  const { design, changes } = cluster(['-L', '/srv/vms/quorum-n1.img.new']);
  await expect(execute(formatSteps(design), context)).rejects.toThrow('is a link and was not formatted');
  expect(changes()).toEqual([]);
});

it('an image with other data is not erased with the cluster', async () => {
  const { design, changes } = cluster(['-e', '/srv/vms/quorum-n1.img']);
  await execute([wipeQuorumDisk(design.leader, design, 'n1')], context);
  expect(changes()).toEqual([]);
});
