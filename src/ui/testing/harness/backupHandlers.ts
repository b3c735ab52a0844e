import { shownPlace } from '../../../contract/backups/machinePlace.ts';
import type { ErrorInfo } from '../../../contract/errors.ts';
import { foundAt, restorePoints, sharedDisks, storedIn } from '../fixtures/backups.ts';
import { diskPreview, importPreview } from '../fixtures/vmware.ts';
import type { Handlers } from '../scriptedBridge.ts';
import { guestScreen } from './guestScreen.ts';
import { moveToNow } from './moveToNow.ts';
import { vaultHandlers } from './vaultHandlers.ts';

const names = ['kvm1', 'kvm2', 'kvm3'];

/** VMs with few or many restore points. */
const nights: Record<string, number> = { 'uuid-web-1': 3, 'uuid-dc01': 300 };

const outOfReach = (place: string): ErrorInfo => ({
  kind: 'unreachable',
  message: `${shownPlace(place)} cannot be reached from this host.`,
});

/** The scripted core's answers about backups. */
export const backupHandlers: Handlers = {
  'backups.set': ({ revision }) => ({ revision: revision + 1 }),
  'backups.look': ({ folder }) => ({
    hosts: names.map((host, index) => {
      const place = { size: 2 ** 42, free: 2 ** 41, clones: true, onSystemDisk: false };
      const there = { ...place, holds: 'repository' as const, id: 'c0ffee01' };
      // One host has not mounted the usual folder. Another folder contains data from an earlier cluster.
      if (folder.startsWith('ssh://') && index === 1) return { host, error: outOfReach(folder) };
      if (folder.startsWith('ssh://')) return { host, place: there };
      if (folder !== '/srv/backup') return { host, place: { ...there, foreignVms: 11 } };
      return { host, place: index === 2 ? { ...place, holds: 'nothing' as const } : there };
    }),
  }),
  'backups.prepareMachine': ({ machine, folder }) => ({
    folder: `ssh://${machine.user ?? 'root'}@${machine.address}${folder}#${'A'.repeat(68)}`,
  }),
  'backups.leaveMachine': () => ({}),
  'backups.disks': () => ({ disks: sharedDisks }),
  'backups.makeDisk': ({ name }) => ({ folder: `disk://${name}` }),
  'backups.leaveDisk': () => ({}),
  ...vaultHandlers,
  'backups.trust': () => ({ trusted: 12, after: null }),
  'backups.stored': ({ folder }) => moveToNow(storedIn(folder)),
  'backups.ask': () => ({ id: 'task' }),
  'backups.cancel': () => ({}),
  'backups.points': ({ vm, folder }) => {
    const { points, ...rest } = restorePoints(nights[vm]);
    if (folder === foundAt) for (const point of points) point.needs = { memory: 2 ** 33, vcpus: 2 };
    if (folder.startsWith('vault://')) {
      const seal = { until: Date.now() + 34 * 86_400_000, isLocked: true, fingerprint: 'a'.repeat(24) };
      const sealed = moveToNow(points).map((point) => ({
        ...point,
        seal: { ...seal, download: 61 * 2 ** 30 },
      }));
      return { ...rest, points: sealed, download: 94 * 2 ** 30 };
    }
    return moveToNow({
      ...{ ...rest, points: points.map((point) => ({ ...point, ofVmware: vm === 'uuid-phones' })) },
      ...(vm === 'uuid-old-shop' ? { name: 'old-shop' } : {}),
    });
  },
  'backups.changes': ({ from }) => ({
    points: restorePoints().points.map(({ name }, night) => ({
      name,
      changed: Array.from({ length: 512 }, (_, part) => Number((part * 7 + night * 31 + from) % 97 < 9)),
    })),
  }),
  'backups.restoreHost': () => ({ host: 'kvm2', others: [] }),
  'backups.screen': () => ({ png: guestScreen() }),
  'backups.pools': () => ({ pools: [{ name: 'vg0', type: 'logical', free: 1.4 * 2 ** 40 }] }),
  'backups.previewRestore': ({ vm, to }) => ({
    notes:
      vm === 'uuid-old-wiki'
        ? ['kvm3 is off. If it has old-wiki, that copy becomes outdated, even if its data is newer.']
        : ('places' in to ? (to.places ?? []) : []).flatMap((place) =>
            'device' in place
              ? `${place.disk} overwrites all of ${place.device} (200 GiB), which holds ext4 "scratch". That cannot be undone.`
              : [],
          ),
  }),
  'vmware.previewImport': ({ from }) => (from.path.endsWith('.vhdx') ? diskPreview(from) : importPreview),
  'backups.installFileTools': () => ({}),
  'backups.keep': () => ({}),
  'backups.delete': () => ({}),
};
