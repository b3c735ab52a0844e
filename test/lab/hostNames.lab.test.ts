import { afterAll, beforeAll, expect, test } from 'vitest';
import { isHealthy } from '../support/goodOrder.ts';
import { buildProduct, openBareLab } from '../support/openLab.ts';

/** Two hosts with a poison-pill disk, of whose names in the cluster one begins with the other. */

const names = { n1: 'kvm', n2: 'kvm2' };
let lab, console_;

const untilHealthy = () => console_.until('the hosts are healthy', (now) => isHealthy(now, 2));
const delays = (...more) =>
  lab.exec('n1', ['crm_resource', '--resource', 'fence-sbd', ...more]).then((text) => text.trim());
const runsSince = (host) => lab.exec(host, ['systemctl', 'show', '--property=InvocationID', 'corosync']);

beforeAll(async () => {
  buildProduct();
  ({ lab, console_ } = await openBareLab({ name: process.env.MINIME_LAB ?? 'names', hosts: 2 }));
  const spec = console_.spec();
  await console_.deploy({
    ...spec,
    hosts: spec.hosts.map((host) => ({ ...host, nodeName: names[host.nodeName] })),
    quorumDisks: { kind: 'device', devices: { kvm: lab.devices.quorum.n1, kvm2: lab.devices.quorum.n2 } },
  });
  await untilHealthy();
});

afterAll(async () => {
  await console_?.close();
  await lab?.down();
});

test('an update mends the delays that release 0.4.1 has written', async () => {
  await delays('--set-parameter', 'pcmk_delay_base', '--parameter-value', 'kvm:5s;kvm2:0s');
  const clusterId = (await console_.view('n1')).sections.cluster.id;
  const { id: reviewed } = await console_.call('deploy.reviewUpdate', { clusterId });
  const { operationId } = await console_.call('deploy.updateHostProgram', { clusterId, reviewed });
  const { state, error } = await console_.finished(operationId);
  expect({ state, error }).toEqual({ state: 'done' });
  expect(await delays('--get-parameter', 'pcmk_delay_base')).toBe('kvm2:0s;kvm:5s');
});

test('when their heartbeat is cut, the first host fences the second without a delay, and stays up', async () => {
  const before = await Promise.all(['n1', 'n2'].map(runsSince));
  await lab.partition(['n2']);
  await console_.until('kvm has the quorum disk of kvm2', async () =>
    (await console_.view('n1')).sections.cluster?.quorumDisks.every(({ mountedOn }) => mountedOn === 'kvm'),
  );
  await lab.heal();
  await untilHealthy();
  const after = await Promise.all(['n1', 'n2'].map(runsSince));
  expect(after.map((run, index) => run === before[index])).toEqual([true, false]);
  // With equal delays, the first host may still win by chance.
  const log = await lab.exec('n1', ['journalctl', '--unit=pacemaker', '--output=cat']);
  expect(log).toMatch(/targeting kvm2 by kvm .*OK/);
  expect(log).not.toMatch(/Delaying .* targeting kvm2/);
});
