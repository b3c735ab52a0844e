import type { Finding } from '../../../contract/finding.ts';

export const staleKept = (home: string, vm: string, to: string): Finding => ({
  id: 'stale-copy-kept',
  severity: 'warning',
  host: home,
  subject: vm,
  title: `The old copy of ${vm} on ${home} was kept: ${to} does not report that it has the VM.`,
  cause: `It was moved to ${to}.`,
  remedy: `It is not started here. It is removed once ${to} responds and has the VM. Check ${to}.`,
});

export const staleNotRemoved = (home: string, vm: string, cause: string): Finding => ({
  id: 'stale-copy-not-removed',
  severity: 'warning',
  host: home,
  subject: vm,
  title: `The old copy of ${vm} on ${home} could not be removed.`,
  cause,
  remedy: 'It is not started here. It is tried again.',
});

export const runsTwice = (vm: string, one: string, other: string): Finding => ({
  id: 'vm-runs-twice',
  severity: 'error',
  host: one,
  subject: vm,
  title: `${vm} runs on ${one} and on ${other}.`,
  cause: 'Someone started it manually, or a host that was confirmed as off was not.',
  remedy: 'Shut one of the two down at once and check the disks of the VM.',
});
