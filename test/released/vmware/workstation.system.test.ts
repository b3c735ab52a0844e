import { expect, onTestFinished, test } from 'vitest';
import { isHeldBy } from '../../../src/host/adapters/vmware/workstation/marks.ts';
import { Release } from '../release.ts';
import { inventoryOf, openWorkstation } from './workstation.ts';

test.each(Release.all().filter((release) => release.has('workstation')))(
  'the marks of $version still say which host of Workstation has which VM and lock',
  async (release) => {
    const copy = release.copy();
    onTestFinished(() => copy.discard());
    const { machine, ...shown } = release.json('workstation/shown.json');
    for (const [name, inventory] of Object.entries(shown)) {
      const host = openWorkstation(copy.path('workstation'), name);
      onTestFinished(() => host.close());
      expect(await inventoryOf(host)).toEqual(inventory);
    }
    const marks = release.names('workstation/vms').find((name) => name.startsWith('.'));
    expect(copy.names(`workstation/vms/${marks}`)).toEqual(release.names(`workstation/vms/${marks}`));
    expect(isHeldBy(release.names(`workstation/vms/${marks}`), String(machine), ['a'])).toBe(true);
  },
);
