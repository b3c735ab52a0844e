import { bytesOf, type ClusterDescription, uuidOf } from '../description.ts';
import { WallClock } from '../time/wallClock.ts';
import type { Guest } from './boot.ts';
import { type Domain, domainOf, xmlOf } from './domains.ts';
import type { EmbeddedHost } from './embeddedHost.ts';
import { freshPackages } from './hostPackages.ts';
import { MovingLoad } from './load.ts';
import { localFolder, sharedFolder } from './sharedStorage.ts';

/** Creates a host from its description: off and without faults. */
export function describedHost(
  { name, memory, cores, cpu }: ClusterDescription['hosts'][number],
  seed: number,
): EmbeddedHost {
  return {
    name,
    memory: bytesOf(memory),
    cores,
    ownMemory: bytesOf(memory) / 16,
    load: new MovingLoad(seed, name, cpu * cores),
    domains: new Map(),
    boot: undefined,
    boots: 0,
    packages: freshPackages(),
    fencing: 'works',
    plugged: true,
    wallClock: new WallClock(),
    hypervisorAnswers: true,
    hasBridge: true,
    keptSnapshots: new Map(),
    startFaults: new Map(),
  };
}

/** Creates a VM from its description: the guest, which is off, and its definition on its host. */
export function describedVm(
  { name, memory, vcpus, cpu, agent, autostart, host, local }: ClusterDescription['vms'][number],
  seed: number,
): { guest: Guest; domain: Domain } {
  const uuid = uuidOf(name);
  const disk = `${local === true ? localFolder : `${sharedFolder}/images`}/${name}.qcow2`;
  const xml = xmlOf({ uuid, name, memory: bytesOf(memory), vcpus, disk });
  return {
    guest: {
      uuid,
      name,
      disk,
      localTo: local === true ? host : undefined,
      load: new MovingLoad(seed, name, cpu),
      agentAfterMs: agent === null ? null : agent * 1000,
      runs: [],
      holder: undefined,
    },
    domain: { ...domainOf({ xml, tpm: [] }), autostart },
  };
}
