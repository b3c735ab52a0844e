import { stepsOf } from '../../contract/vmware/probe.ts';
import type { KnownVmwareHost } from '../../contract/vmware/vmwareSettings.ts';
import type { EmbeddedCluster } from '../embeddedCluster.ts';
import { enrolEsxi } from '../enrolEsxi.ts';
import type { EsxiDescription } from '../esxi/description.ts';
import type { EsxiWorld } from '../esxi/esxiWorld.ts';

/**
 * Gives a cluster ESXi hosts that have been added and have passed their probes; once for each cluster. By default they
 * are e1 and e2, and share a VMFS datastore.
 */
export function addEsxi(cluster: EmbeddedCluster, description: EsxiDescription): void {
  const { esxi } = cluster;
  esxi.add({ hosts: [{ name: 'e1' }, { name: 'e2' }], datastores: [{ name: 'shared' }], ...description });
  enrolEsxi(cluster, (name) => ({ probe: passedProbe(esxi, name) }));
}

export function passedProbe(esxi: EsxiWorld, name: string): KnownVmwareHost['probe'] {
  const { product, version, build, freeLicence, datastores } = esxi.state(name);
  return {
    at: esxi.clock.now(),
    product: `${product} ${version}`,
    build,
    freeLicence,
    datastore: datastores[0]?.type ?? 'vmfs',
    steps: stepsOf(false).map((step) => ({ step, result: 'passed', milliseconds: 0 })),
    locks: datastores.map(({ id, name: its, type }) => ({
      datastore: id,
      name: its,
      type,
      proved: true,
      tried: { at: esxi.clock.now(), build, second: 'another host', failures: 0 },
    })),
  };
}
