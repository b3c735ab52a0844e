import { expect, test } from 'vitest';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import type { Site } from './site.ts';

/**
 * An admin stops the cluster engine of a host, for example for an update. Its VMs keep running and must not
 * be started elsewhere.
 */
export function stoppedEngineTests(site: () => Site): void {
  test('a host whose engine is stopped just after a fence test keeps its VMs, and the others report it', async () => {
    const { lab } = site();
    const waits = (): Promise<void> =>
      site().until('the others wait for n3', ({ hosts }) =>
        hosts.some(({ sections }) =>
          sections.failover?.problems.some(
            ({ id, host, title }) =>
              id === 'failover-host-runs-on' &&
              host === 'n3' &&
              title.includes('still answers and runs 1 VM'),
          ),
        ),
      );
    const bootsOfFiles = async (): Promise<number> =>
      new Set((await lab.guests.records('files')).map(({ boot }) => boot)).size;

    // Otherwise another host would restart it if n3 takes long to boot.
    await site().setPolicy({ onlyAtHome: ['files'] });
    const before = await bootsOfFiles();
    await lab.exec('n1', ['stonith_admin', '--reboot', 'n3']);
    await site().poll('files runs again', async () => (await bootsOfFiles()) > before);
    expect(await site().hostsOf('files')).toEqual(['n3']);
    await site().setPolicy();
    await lab.exec('n3', ['systemctl', 'stop', 'pacemaker', 'corosync']);
    // They report it in place of a failover, once they have its quorum disk and have decided.
    await waits();
    expect(await bootsOfFiles()).toBe(before + 1);

    // The survivors must not depend on their event log or on the agent's memory to know when n3 was lost.
    const survivors = ['n1', 'n2'];
    // Removed, so that only a decision of the new agents can be found in it.
    const decided = '/run/minime/activity-failover.json';
    for (const host of survivors) {
      const log = `${hostPaths.state}/events.log`;
      await lab.exec(host, [
        'sh',
        '-c',
        `: >${log}; rm -f ${decided}; systemctl restart minime-agent.service`,
      ]);
    }
    await site().poll('a restarted agent has decided to wait', async () => {
      const read = await Promise.all(survivors.map((host) => lab.run(host, ['cat', decided])));
      return read.some(({ stdout }) => stdout.includes('failover-host-runs-on'));
    });
    await waits();
    expect(await bootsOfFiles()).toBe(before + 1);

    await lab.exec('n3', ['systemctl', 'start', 'corosync', 'pacemaker']);
    await site().untilQuiet();
    expect(await site().expectExactlyOnce()).toMatchObject({ files: 'n3' });
    expect(await bootsOfFiles()).toBe(before + 1);
  });
}
