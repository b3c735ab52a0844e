import { resolve } from 'node:path';
import { pointOfFile } from '../../contract/backups/pointPlace.ts';
import type { Hypervisor, VmDisk } from '../../host/ports/hypervisor.ts';
import { attribute, change, withAttributes, type XmlElement } from '../../util/xml.ts';
import type { ClusterParts } from '../clusterParts.ts';
import { withAddress } from '../world/backupMachine.ts';
import { changeDisks } from '../world/domains.ts';
import { sharedFolder } from '../world/sharedStorage.ts';

/**
 * The hypervisor for a backup worker. A definition names the restore point from which its VM runs. The worker knows the
 * repository by its real folder, and everything else on the host by the one below `sharedFolder`.
 */
export function withRealPoints(hypervisor: Hypervisor, cluster: ClusterParts): Hypervisor {
  const real = resolve(cluster.at(sharedFolder));
  const source = (one: XmlElement): XmlElement => {
    const name = attribute(one, 'name');
    if (!name.startsWith(real)) return one;
    return withAttributes(one, {
      name: withAddress(sharedFolder + name.slice(real.length).replaceAll('\\', '/')),
    });
  };
  const forHost = (xml: string): string =>
    xml.includes('<backingStore')
      ? changeDisks(xml, (disk) => change(disk, { backingStore: (below) => change(below, { source }) }))
      : xml;
  const realImage = (image: string): string => {
    const folder = pointOfFile(image)?.repository;
    return folder === undefined ? image : cluster.at(folder) + image.slice(folder.length);
  };
  const forWorker = (disk: VmDisk): VmDisk =>
    disk.below === undefined ? disk : { ...disk, below: disk.below.map(realImage) };
  const changed: Pick<Hypervisor, 'define' | 'vms'> = {
    define: (uuid, content, options) =>
      hypervisor.define(uuid, { ...content, xml: forHost(content.xml) }, options),
    vms: async () =>
      (await hypervisor.vms()).map((vm) => ({
        ...vm,
        spec: { ...vm.spec, disks: vm.spec.disks.map(forWorker) },
      })),
  };
  return Object.setPrototypeOf(changed, hypervisor) as Hypervisor;
}
