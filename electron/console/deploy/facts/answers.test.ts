import { expect, it } from 'vitest';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { existingCluster } from './existingCluster.ts';
import { probeOf } from './probe.ts';

it.each([
  ['systemctl', 1, 'Failed to connect to bus: Connection refused'],
  ['grep', 2, 'grep: /var/lib/pacemaker/cib/cib.xml: Input/output error'],
])('a host on which %s fails does not count as free of clusters', async (tool, code, stderr) => {
  const host = new ScriptedHost('n1');
  host.answer = ([program]) => (program === tool ? { code, stderr } : undefined);
  await expect(existingCluster(probeOf(host))).rejects.toMatchObject({ info: { host: 'n1', cause: stderr } });
});

it('a host without systemd has no active units', async () => {
  const host = new ScriptedHost('n1');
  host.answer = () => ({ code: 1 });
  expect(await existingCluster(probeOf(host))).toMatchObject({ corosyncRunning: false });
});
