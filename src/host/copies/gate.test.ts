import { describe, expect, it, vi } from 'vitest';
import { changeSnapshot } from '../actions/vms/changeSnapshot.ts';
import { setFlag } from '../cluster/run-files/flags.ts';
import type { VmwareHost } from '../ports/vmware.ts';
import {
  damageEntry,
  defineCopy,
  type FakeCluster,
  fakeCluster,
  generationOf,
  record,
  stateOn,
  web,
} from '../testing/fakeCluster.ts';
import {
  autostartOnKvm,
  autostartOnVmware,
  mustBeWorthBackingUp,
  registerOnVmware,
  resumeOnKvm,
  startOnKvm,
  startOnVmware,
} from './gate.ts';
import { withOrder } from './order.ts';
import { isPoweringOn } from './poweringOn.ts';

/** web was restored on n2, so its copy on n1 is outdated. Both are off. */
async function afterRestore(): Promise<FakeCluster> {
  const cluster = await fakeCluster();
  defineCopy(cluster.n1, 'old');
  defineCopy(cluster.n2, 'new');
  await record(cluster.n2, { current: generationOf('new', 'n2') });
  return cluster;
}

describe('only the copy that is the VM', () => {
  it('starts', async () => {
    const { n1, n2 } = await afterRestore();
    await expect(startOnKvm(n1.host, web)).rejects.toThrow('outdated');
    await startOnKvm(n2.host, web);
    expect([n1, n2].map(stateOn)).toEqual(['shut-off', 'running']);
  });

  it('is resumed', async () => {
    const { n1, n2 } = await afterRestore();
    for (const { hypervisor } of [n1, n2]) await hypervisor.pause(web.uuid);
    await expect(resumeOnKvm(n1.host, web.uuid)).rejects.toThrow('outdated');
    await resumeOnKvm(n2.host, web.uuid);
    expect([n1, n2].map(stateOn)).toEqual(['paused', 'running']);
  });

  it('gets autostart', async () => {
    const { n1, n2 } = await afterRestore();
    const spies = [n1, n2].map(({ hypervisor }) => vi.spyOn(hypervisor, 'setAutostart'));
    await expect(autostartOnKvm(n1.host, web)).rejects.toThrow('outdated');
    await autostartOnKvm(n2.host, web);
    expect(spies.map(({ mock }) => mock.calls)).toEqual([[], [[web.uuid, true]]]);
  });

  it('is backed up', async () => {
    const { n1, n2 } = await afterRestore();
    await expect(mustBeWorthBackingUp(n1.host, { ...web, copyId: 'kvm:old' })).rejects.toThrow('outdated');
    await expect(mustBeWorthBackingUp(n2.host, { ...web, copyId: 'kvm:new' })).resolves.toBeUndefined();
  });

  it('may migrate to another host', async () => {
    const { n1, n2, n3 } = await afterRestore();
    // Both sources confirm that they are sending the VM.
    const { peers } = n3.host;
    n3.host.peers = {
      ...peers,
      call: (to, name, ...rest) =>
        name === 'vm.leaving' ? Promise.resolve({ leaving: true } as never) : peers.call(to, name, ...rest),
    };
    const announce = ({ host }: FakeCluster['n1'], home: string): Promise<unknown> =>
      host.peers.call('n3', 'vm.expect', { ...web, home }, { timeoutMs: 10_000 });
    await expect(announce(n1, 'n1')).rejects.toThrow('outdated');
    await expect(announce(n2, 'n2')).resolves.toEqual({});
  });

  it('returns to a snapshot, which may start it', async () => {
    const { n1, n2 } = await afterRestore();
    for (const fake of [n1, n2]) {
      await setFlag(fake.host, 'rejoined');
      fake.onSnapshotChange = (uuid) => fake.hypervisor.start(uuid);
    }
    const revert = { uuid: web.uuid, change: { what: 'revert', name: 'before' } } as const;
    await expect(changeSnapshot(n1.host, revert)).rejects.toThrow('outdated');
    await changeSnapshot(n2.host, revert);
    expect([n1, n2].map(stateOn)).toEqual(['shut-off', 'running']);
  });
});

describe('a host that cannot read its own entry', () => {
  it('does not back up an outdated copy', async () => {
    const { n1 } = await afterRestore();
    await setFlag(n1.host, 'copies-current');
    await damageEntry(n1);
    await expect(mustBeWorthBackingUp(n1.host, { ...web, copyId: 'kvm:old' })).rejects.toThrow('outdated');
  });

  it('does not resume an outdated copy', async () => {
    const { n1 } = await afterRestore();
    await n1.hypervisor.pause(web.uuid);
    await damageEntry(n1);
    await expect(resumeOnKvm(n1.host, web.uuid)).rejects.toThrow('outdated');
  });

  it('resumes a VM if no other host answers', async () => {
    const { n2, silent } = await afterRestore();
    await n2.hypervisor.pause(web.uuid);
    await damageEntry(n2);
    silent.add('n1').add('n3');
    n2.engine.members = n2.engine.members.map((each) => ({ ...each, online: each.name === 'n2' }));
    await resumeOnKvm(n2.host, web.uuid);
    expect(stateOn(n2)).toBe('running');
  });
});

it('the VM does not start while its outdated copy runs', async () => {
  const { n1, n2 } = await afterRestore();
  await n1.hypervisor.start(web.uuid);
  await expect(startOnKvm(n2.host, web)).rejects.toThrow('runs on n1');
  await n1.hypervisor.destroy(web.uuid);
  await startOnKvm(n2.host, web);
  expect(stateOn(n2)).toBe('running');
});

it('the VM does not start while an order switches to another copy', async () => {
  const { n2, n3 } = await afterRestore();
  await n3.host.exclusively(`order-${web.uuid}`, async () => {
    await record(n3, {
      order: { id: 'next', cause: 'restore', host: 'n3', next: generationOf('next', 'n3') },
    });
    await expect(startOnKvm(n2.host, web)).rejects.toThrow('in progress on n3');
  });
  await startOnKvm(n2.host, web);
  expect(stateOn(n2)).toBe('running');
});

describe('on ESXi', () => {
  const copyIn = (folder: string) => ({ ...web, id: '1', vmx: `/vmfs/volumes/shared/${folder}/web.vmx` });

  /** web was restored to the folder `new` of e1. `asked` gets whatever passes the gate. */
  async function afterRestoreOnEsxi() {
    const cluster = await fakeCluster();
    const copy = { id: `vmware:${copyIn('new').vmx}`, host: 'e1' };
    await record(cluster.n1, { current: { ...generationOf('new', 'e1'), copy } });
    const asked = vi.fn<() => Promise<never>>();
    const vmware: Partial<VmwareHost> = { start: asked, register: asked, setAutostart: asked };
    return {
      ...cluster,
      asked,
      at: { host: cluster.n1.host, known: { name: 'e1' }, vmware: vmware as VmwareHost },
    };
  }

  it.each([
    ['starts', startOnVmware],
    ['is registered', registerOnVmware],
    ['gets autostart', autostartOnVmware],
  ])('only the copy that is the VM %s', async (_what, act) => {
    const { at, asked } = await afterRestoreOnEsxi();
    await expect(act(at, copyIn('old'))).rejects.toThrow('outdated');
    await act(at, copyIn('new'));
    expect(asked).toHaveBeenCalledOnce();
  });

  it('the VM does not start while its outdated copy runs on KVM', async () => {
    const { at, asked, n2 } = await afterRestoreOnEsxi();
    defineCopy(n2, 'old', 'running');
    await expect(startOnVmware(at, copyIn('new'))).rejects.toThrow('runs on n2');
    expect(asked).not.toHaveBeenCalled();
  });

  it('a host that cannot read its own entry still shows that it powers the VM on', async () => {
    const { at, n1 } = await afterRestoreOnEsxi();
    await damageEntry(n1);
    let isShown = false;
    at.vmware.start = async () => {
      isShown = await isPoweringOn(n1.host, web.uuid);
    };
    await startOnVmware(at, copyIn('new'));
    expect(isShown).toBe(true);
  });

  it('the VM does not start during an order', async () => {
    const { at, asked, n2 } = await afterRestoreOnEsxi();
    await withOrder(n2.host, web, 'restore', () =>
      expect(startOnVmware(at, copyIn('new'))).rejects.toThrow('in progress on n2'),
    );
    await startOnVmware(at, copyIn('new'));
    expect(asked).toHaveBeenCalledOnce();
  });
});
