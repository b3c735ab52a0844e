import { existsSync } from 'node:fs';
import { dataDiskOf, rollBackDataDisk } from '../../../src/embedded/testing/dataDisks.ts';
import type { DataDiskFault } from '../../../src/embedded/world/dataDisk.ts';
import { localFolder } from '../../../src/embedded/world/sharedStorage.ts';
import type { Scene } from '../judge/scene.ts';
import { type Actions, cross } from './action.ts';
import { cutPower, lasting } from './faults.ts';

/* What happens to the disk on which a Linux host keeps its local VMs and the replicas of others. */

const withWellDisk = (scene: Scene): string[] =>
  scene.traits.has('replica') && !scene.traits.has('esxi')
    ? scene.online.filter((host) => !scene.lacksDataDisk(host))
    : [];

const failing = (fault: DataDiskFault): Actions =>
  lasting(`${fault}-data-disk`, 3, withWellDisk, ({ cluster }, host, isBroken, scene) => {
    scene.troubledDataDisks.add(host);
    dataDiskOf(cluster, host).fault = isBroken ? fault : undefined;
  });

export const dataDiskFaults: Actions = {
  ...failing('dead'),
  ...failing('read-only'),
  ...failing('full'),
  // The host boots without the disk, which an admin mounts later.
  'late-data-disk': {
    weight: 4,
    choices: ({ scene }) => cross(withWellDisk(scene)),
    run: (judge, [host = '']) => {
      const { scene } = judge;
      const disk = dataDiskOf(scene.site.cluster, host);
      scene.troubledDataDisks.add(host);
      cutPower(judge, host);
      disk.isInFstab = true;
      disk.setMounted(false);
      scene.troubles.set(`late-data-disk ${host}`, { since: scene.now, end: () => disk.setMounted(true) });
      scene.powerOn(host);
    },
  },
  // A host that has only ever kept replicas gets its disk back as it was before the first step.
  'older-data-disk': {
    weight: 5,
    choices: ({ scene, vms }) =>
      cross(
        withWellDisk(scene).filter(
          (host) =>
            scene.site.cluster.guests.all().every(({ localTo }) => localTo !== host) &&
            // A replica that is becoming the VM has the path of the VM's disk before any definition names it.
            !vms.some(({ name }) => existsSync(scene.site.cluster.at(`${localFolder}/${name}.qcow2`, host))),
        ),
      ),
    run: ({ scene, vms }, [host = '']) => {
      scene.disturb('a data disk');
      scene.troubledDataDisks.add(host);
      for (const { replica } of vms) replica?.upset();
      rollBackDataDisk(scene.site.cluster, host);
    },
  },
};
