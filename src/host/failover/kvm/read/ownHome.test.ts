import { expect, it } from 'vitest';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { web } from '../../../testing/fakeCluster.ts';
import { writeAtomically } from '../../../util/atomicFile.ts';
import { saveOwnVmList } from '../../../wanted/vmLists.ts';
import { ownReadOptions } from './ownHome.ts';
import { readHome } from './readHome.ts';

it('starts the VMs of a host that booted even if its list of VMs with autostart is damaged', async () => {
  const rig = await FailoverRig.start(2);
  const host = rig.program('n1');
  await writeAtomically(`${host.paths.state}/autostart.json`, '{"format":2}');
  const disk = rig.disk('n1');
  const options = await ownReadOptions(host, await rig.world('n1'), disk, {
    hasRejoined: false,
    signal: new AbortController().signal,
    onWait: () => Promise.resolve(),
  });
  expect(options?.alsoWanted).toEqual(new Set());
  const { findings } = await readHome(disk, options ?? { withoutRecord: 'none' });
  expect(findings).toMatchObject([{ id: 'autostart-unreadable', severity: 'error', host: 'n1' }]);
});

it('also starts a VM that its run record has missed if that list is damaged', async () => {
  const rig = await FailoverRig.start(2);
  const host = rig.program('n1');
  await writeAtomically(`${host.paths.state}/autostart.json`, '{"format":2}');
  const unsaved = { ...web, memory: 1, vcpus: 1 };
  const since = host.clock.now() + 1;
  await saveOwnVmList(host, [{ ...web, copyId: 'kvm:', wanted: true, since, autostart: false, unsaved }]);
  const reading = ownReadOptions(host, await rig.world('n1'), rig.disk('n1'), {
    hasRejoined: false,
    signal: new AbortController().signal,
    onWait: () => Promise.resolve(),
  });
  expect((await rig.clock.until(reading))?.alsoWanted).toEqual(new Set([web.uuid]));
});
