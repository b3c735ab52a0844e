import { expect, it } from 'vitest';
import { execute } from '../execute/execute.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { deploymentSteps } from './steps.ts';

const context = {
  signal: new AbortController().signal,
  reporter: { step: () => undefined, finding: () => undefined },
};

it('closes the files that release 0.1.0 left open to every user, once', async () => {
  const quorumDisks = { kind: 'image', folder: '/srv/vms', sizeMiB: 64 } as const;
  const { design, hosts } = deployedCluster({ ...specOf(2), quorumDisks });
  const [remote] = hosts;
  if (remote === undefined) throw new Error('the cluster has hosts');
  let own = '644 hacluster regular file\n755 root directory\n';
  let image = '644\n';
  remote.answer = ([program, ...args]) => {
    if (program === 'systemd-tmpfiles')
      own = `${'600 hacluster regular empty file\n'.repeat(2)}700 root directory\n`;
    if (program === 'chmod') image = '600\n';
    if (args.includes('minime-test')) return { code: 1 };
    return program === 'stat' ? { stdout: args.includes('/srv/vms/quorum-n1.img') ? image : own } : undefined;
  };
  const steps = deploymentSteps(design, context.signal).filter(({ id }) =>
    ['n1/files/tmpfiles', 'n1/storage/private-image'].includes(id),
  );
  await execute(steps, context);
  await execute(steps, context);
  expect(remote.commands.filter((command) => !/^stat | minime-test /.test(command))).toEqual([
    'systemd-tmpfiles --create /etc/tmpfiles.d/minime.conf',
    'chmod 0600 /srv/vms/quorum-n1.img',
  ]);
});
