import { expect, it } from 'vitest';
import { initialPolicy } from '../../../contract/cluster/policy.ts';
import { noVmware } from '../../../contract/vmware/vmwareSettings.ts';
import { GiB } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import { placeOnKvm, surveyLinux } from './kvmRoom.ts';

const web = { uuid: 'web', name: 'web', vmx: '/web.vmx', memory: GiB, vcpus: 1, networks: [] };
const settings = { ...noVmware, toKvm: { web: { to: 'n2', folder: '/vms', repository: 'Main' } } };
const same = { id: 'a' };
const another = { id: 'b' };
const unreadable = { error: { kind: 'storage', message: 'Gone.' } };

/** Where web goes. `views`: what each Linux host says of its repository, or null if that host is silent. */
async function placeWith(views: Record<string, object | null>, allowedHosts?: string[]): Promise<unknown> {
  const call = async (host: string, what: string): Promise<object> => {
    if (views[host] === null) throw new Error('silent');
    if (what !== 'survey') return { status: { repositories: [{ name: 'Main', ...views[host] }] } };
    const memoryFree = (host === 'n3' ? 12 : 6) * GiB;
    return { host, memoryTotal: 16 * GiB, memoryFree, cores: 4, cpuPercent: 0, running: [] };
  };
  const config = async (): Promise<object> => ({ nodeName: 'n1', dispatch: { hosts: views } });
  const linux = await surveyLinux({ config, peers: { call } } as unknown as Host);
  const policy = { ...initialPolicy, rules: { vms: { web: { allowedHosts } }, groups: [] } };
  return placeOnKvm(linux, { policy, settings, replicas: new Map(), now: 0 }, [web]).get('web');
}

it('prefers the chosen host, and passes over those that are silent or lack the repository', async () => {
  expect(await placeWith({ n1: same, n2: same, n3: same })).toEqual({ host: 'n2' });
  expect(await placeWith({ n1: same, n2: null, n3: same })).toEqual({ host: 'n3' });
  expect(await placeWith({ n1: same, n2: unreadable, n3: another })).toEqual({ host: 'n1' });
  expect(await placeWith({ n1: unreadable, n2: null })).toEqual({
    whyNot: 'n1: it cannot read the repository Main. n2: it does not answer.',
  });
});

it('obeys allowed hosts only if they name a Linux host', async () => {
  expect(await placeWith({ n1: same, n2: null, n3: same }, ['e1'])).toEqual({ host: 'n3' });
  expect(await placeWith({ n1: same, n2: null, n3: same }, ['e1', 'n1'])).toEqual({ host: 'n1' });
});
