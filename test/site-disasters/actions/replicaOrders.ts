import { statSync, truncateSync } from 'node:fs';
import { vmFolder } from '../../../src/embedded/testing/vmwareSite.ts';
import { overlayBitmap } from '../../../src/embedded/world/bitmaps.ts';
import { type Guest } from '../../../src/embedded/world/boot.ts';
import type { Judge } from '../judge/judge.ts';
import { esxiLossLimitS, lossLimitS } from '../judge/replicaLoss.ts';
import { isEsxi } from '../judge/scene.ts';
import { type Action, type Actions, perVm, readWarnings } from './action.ts';

/** A fault of the disk of a replicated VM that runs. */
const ofDisk = (change: (guest: Guest, judge: Judge) => void): Action => ({
  weight: 4,
  choices: perVm(({ replica, runsOn }) => replica !== undefined && runsOn.length > 0 && []),
  run: (judge, [name = '']) => {
    judge.scene.disturb(name);
    for (const guest of judge.scene.site.cluster.guests.copiesOf(judge.vm(name).uuid))
      if (guest.holder !== undefined) change(guest, judge);
  },
});

export const replicaOrders: Actions = {
  replicate: {
    weight: 4,
    calls: ['replica.set'],
    choices: perVm(({ replica }, { scene }) => replica !== undefined && [['any', 'never', ...scene.members]]),
    run: (judge, [name = '', to]) => {
      const wish = { name, intervalS: 10, mostLossS: lossLimitS, peer: to === 'any' ? undefined : to };
      judge.scene.disturb(name);
      const { uuid, last } = judge.vm(name);
      const onEsxi = { ...wish, intervalS: 300, mostLossS: esxiLossLimitS, folder: wish.peer && vmFolder };
      if (isEsxi(last.host))
        return judge.admin.call(judge.admin.keeper, 'replica.set', {
          vms: {},
          vmware: { [uuid]: to === 'never' ? null : onEsxi },
        });
      return judge.admin.call(judge.admin.keeper, 'replica.set', {
        vms: { [uuid]: to === 'never' ? null : wish },
      });
    },
  },
  'start-replica': {
    weight: 8,
    calls: ['replica.start'],
    choices: perVm(({ replica }, { scene }) => replica !== undefined && [scene.online]),
    run: async (judge, [name, host]) => {
      const { uuid, replica } = judge.vm(name);
      const { lossS, warning = '' } = await judge.admin.call(host, 'replica.start', { uuid });
      readWarnings(judge, judge.vm(name), [warning]);
      if (replica !== undefined) replica.acceptedS = Math.max(replica.acceptedS, lossS);
      await judge.admin.call(host, 'replica.start', { uuid, acceptedS: lossS });
    },
  },
  'discard-old-disks': {
    weight: 2,
    calls: ['replica.discard'],
    choices: perVm(({ replica }, { scene }) => replica !== undefined && [scene.online]),
    run: (judge, [name, host]) => judge.admin.call(host, 'replica.discard', { uuid: judge.vm(name).uuid }),
  },
  'lose-tracking': ofDisk(({ bitmaps }) => {
    for (const name of bitmaps?.keys() ?? []) if (name !== overlayBitmap) bitmaps?.delete(name);
  }),
  'grow-disk': ofDisk((guest, { scene }) => {
    const path = scene.site.cluster.at(guest.disk, guest.localTo);
    if (guest.bitmaps?.has(overlayBitmap) !== true) truncateSync(path, statSync(path).size + 65_536);
  }),
};
