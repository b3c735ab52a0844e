import { describe, expect, test } from 'vitest';
import { run } from '../command.ts';
import { labUsers } from '../names.ts';
import { bootsOf } from '../runningGuests.ts';
import type { Site } from './site.ts';

const { root, freeSudo: ops } = labUsers;
const changed = { exitCode: 0, changed: true };
const unchanged = { exitCode: 0, changed: false };

/** The commands for scripts, through the hosts' own sshd, PAM, sudo and journal. */
export function scriptTests(site: () => Site): void {
  /** Returns the exit code beside the fields of the output. */
  async function vmcl(user: string, host: string, words: string, stdin = ''): Promise<object> {
    const { knownHostsPath, sshKeyPath } = site().lab;
    const options = ['-o', `UserKnownHostsFile=${knownHostsPath}`, '-o', 'BatchMode=yes', '-i', sshKeyPath];
    const command = `${user === root ? '' : 'sudo '}vmcl ${words} --json`;
    const login = `${user}@${site().lab.host(host).address}`;
    const { exitCode, stdout, stderr } = await run(['ssh', ...options, login, command], { stdin });
    return { exitCode, stderr, ...JSON.parse(stdout || '{}') };
  }

  async function loggedOn(host: string): Promise<object[]> {
    const since = `--since=@${site().since / 1000}`;
    await site().lab.exec(host, ['journalctl', '--sync']);
    const lines = await site().lab.exec(host, [
      'journalctl',
      '-q',
      '-t',
      'minime-changes',
      '-o',
      'cat',
      since,
    ]);
    return lines.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
  }

  describe('a script', () => {
    test('stops, starts and migrates a VM of another host, which logs the account once', async () => {
      site().begin();
      expect(await vmcl(ops, 'n1', 'vm force-off wiki --yes')).toMatchObject(changed);
      expect(await site().hostsOf('wiki')).toEqual([]);
      expect(await vmcl(root, 'n2', 'vm start wiki')).toMatchObject(changed);
      expect(await vmcl(ops, 'n2', 'vm start wiki')).toMatchObject(unchanged);
      expect(await vmcl(root, 'n3', 'vm migrate wiki --to n3')).toMatchObject(changed);
      expect(await site().expectExactlyOnce()).toMatchObject({ wiki: 'n3' });
      expect(await vmcl(root, 'n3', 'vm start wkii')).toMatchObject({ exitCode: 3, changed: false });
      const from = expect.stringMatching(/^10\./);
      expect(await loggedOn('n2')).toMatchObject([
        { account: ops, peer: 'n1', call: 'vm.power', params: { action: 'force-off', by: `${ops}@n1` } },
        { account: root, from, call: 'vm.power', params: { action: 'start' } },
        { account: ops, call: 'vm.power' },
        { account: root, from, peer: 'n3', call: 'vm.migrate', params: { to: 'n3' } },
      ]);
      expect([await loggedOn('n1'), await loggedOn('n3')]).toEqual([[], []]);
      expect(await vmcl(ops, 'n1', 'vm migrate wiki --to n2')).toMatchObject(changed);
    });

    test('empties a host and fills it again, and a second run changes nothing', async () => {
      const before = await site().expectExactlyOnce();
      const boots = await bootsOf(site().lab, 'files');
      expect(await vmcl(ops, 'n3', 'maintenance enter')).toMatchObject(changed);
      expect(Object.values(await site().expectExactlyOnce())).not.toContain('n3');
      expect(await vmcl(root, 'n1', 'maintenance enter n3')).toMatchObject(unchanged);
      expect(await vmcl(root, 'n1', 'maintenance leave n3')).toMatchObject(changed);
      expect(await vmcl(ops, 'n3', 'maintenance leave')).toMatchObject(unchanged);
      expect(await site().expectExactlyOnce()).toEqual(before);
      expect(await bootsOf(site().lab, 'files')).toEqual(boots);
    });

    test('changes the policy, and is logged like a console and like any other command', async () => {
      site().begin();
      const edit = JSON.stringify({ rules: { vms: { wiki: { preferredHosts: ['n3'] } }, groups: [] } });
      const set = await vmcl(ops, 'n1', 'policy set', edit);
      expect(set).toMatchObject(changed);
      expect(await vmcl(root, 'n1', 'policy set', edit)).toMatchObject(unchanged);
      await site().until('the console has the new policy', ({ hosts }) =>
        hosts.every(({ sections }) => sections.policy?.policy?.rules.vms[site().uuid('wiki')] !== undefined),
      );
      await vmcl(ops, 'n2', 'sync');
      await site().setPolicy();
      const logged = (await Promise.all(site().hostNames.map(loggedOn))).flat();
      expect(logged).toHaveLength(3);
      expect(logged).toEqual(
        expect.arrayContaining([
          expect.objectContaining({ account: ops, call: 'policy.set' }),
          expect.objectContaining({ account: ops, command: 'sync' }),
          expect.objectContaining({
            account: site().lab.like?.startsWith('ubuntu') ? ops : root,
            call: 'policy.set',
          }),
        ]),
      );
    });
  });
}
