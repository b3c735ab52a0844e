import { expect, it } from 'vitest';
import { probeOf } from '../facts/probe.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { witnessSteps } from './witness.ts';

function hasCertificate(version) {
  const {
    design,
    hosts: [remote],
  } = deployedCluster(specOf(2));
  remote.answer = (argv) =>
    argv.includes('corosync-qnetd -v')
      ? { stdout: `Corosync Qdevice Network Daemon, version '${version}'\n` }
      : { code: 0 };
  const steps = witnessSteps({ ...design.hosts[0], firewalls: [], routes: [] });
  const { action } = steps.find(({ id }) => id.endsWith('/authority'));
  return action.done(probeOf(remote, new AbortController().signal));
}

it.each(['2.4.5', '3.0.0'])('a witness with qnetd %s is refused', (version) =>
  expect(hasCertificate(version)).rejects.toThrow(`${version}, which is too old`),
);

it.each(['3.0.1', '3.0.10'])('a witness with qnetd %s is accepted', (version) =>
  expect(hasCertificate(version)).resolves.toBe(true),
);
