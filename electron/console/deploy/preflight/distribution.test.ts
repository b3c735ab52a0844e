import { expect, it } from 'vitest';
import { releases } from '../../../../test/lab/names.ts';
import { inspect } from '../plan/inspection.ts';
import { warningsFor } from '../plan/warnings.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { specOf } from '../testing/specs.ts';
import { checkDistribution } from './host.ts';

/** What the wizard says about a host with this os-release: in its check, and in the review of the plan. */
async function wizardOn(osRelease: string) {
  const remote = new ScriptedHost('n1');
  await remote.writeFile('/etc/os-release', osRelease, { mode: '0644' });
  remote.answer = (argv) => {
    if (argv.includes('minime-find-node')) return { stdout: 'good 20.19.2 /usr/bin/node\nmachine x86_64\n' };
    if (argv[0] === 'rpm') return { stdout: 'bash\n' };
    return argv[0] === 'lsblk' ? { stdout: '{"blockdevices":[]}' } : undefined;
  };
  const spec = specOf(3);
  const host = await inspect({ name: 'n1', hostId: 'id-1', remote }, spec, new AbortController().signal);
  return { check: checkDistribution(host), review: warningsFor({ spec, hosts: [host] }) };
}

it.each(releases)('does not warn of Debian %s, which lab hosts run', async (version) => {
  expect(await wizardOn(`ID=debian\nVERSION_ID="${version}"\n`)).toMatchObject({
    check: [{ severity: 'ok' }],
    review: [],
  });
});

it.each([
  ['Ubuntu 24.04.1 LTS', 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"'],
  ['Raspbian GNU/Linux 12', 'ID=raspbian\nID_LIKE=debian\nVERSION_ID="12"'],
  ['Debian GNU/Linux 11', 'ID=debian\nVERSION_ID="11"'],
  ['Debian GNU/Linux forky/sid', 'ID=debian'],
  ['Rocky Linux 9.4', 'ID="rocky"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.4"'],
])('calls %s untested', async (name, rest) => {
  const warning = {
    id: 'untested-distribution',
    severity: 'warning',
    title: `Deployment is untested on ${name}.`,
  };
  expect(await wizardOn(`PRETTY_NAME="${name}"\n${rest}\n`)).toMatchObject({
    check: [warning],
    review: [warning],
  });
});
