import { z } from 'zod';
import type { HostFacts } from '../../../../src/contract/deployment/deployment.ts';
import type { BlockDevice } from '../../../../src/contract/host-api/blockDevice.ts';
import { blockDevices } from '../../../../src/provision/blockDevices.ts';
import { withoutLineBreak } from '../../../../src/provision/namesInLines.ts';
import { serialPorts } from '../../../../src/provision/serialPorts.ts';
import type { RemoteHost } from '../../ssh/remoteHost.ts';
import { QUORUM_DISK_LABEL } from '../identity.ts';
import { existingCluster } from './existingCluster.ts';
import { foreignCluster } from './foreignCluster.ts';
import { describeDistribution } from './osRelease.ts';
import { type Probe, parseJson, probeOf } from './probe.ts';
import { watchdogsOf } from './watchdogs.ts';

/**
 * What the wizard needs to know about a host. Read-only. Rejects with the reason if the host does not answer.
 */
export async function hostFacts(hostId: string, host: RemoteHost, signal?: AbortSignal): Promise<HostFacts> {
  const probe = probeOf(host, signal);
  const [hostname, release, addresses, devices, watchdogs, cluster, agents, ports] = await Promise.all([
    probe.output('uname', '-n'),
    probe.text('/etc/os-release'),
    networkAddresses(probe),
    blockDevices(probe),
    watchdogsOf(probe),
    existingCluster(probe),
    fenceAgents(probe),
    serialPorts(async (...argv) => (await probe.exec(...argv)).stdout),
  ]);
  const other = foreignCluster(cluster, cluster.manifest ?? null);
  return {
    hostId,
    hostname: hostname.trim(),
    distribution: describeDistribution(release ?? ''),
    addresses,
    blockDevices: devices.map((device) => {
      const content = contentOf(device);
      return { path: device.path, size: device.size, aliases: device.aliases, content };
    }),
    watchdogs: watchdogs.devices,
    ...(watchdogs.driver === null ? {} : { watchdogDriver: watchdogs.driver }),
    ...(other === null && cluster.hostConfig === undefined && cluster.unreadable === undefined
      ? {}
      : {
          existingCluster: {
            ...nameOf(other === null ? cluster.hostConfig?.clusterName : other.name),
            managedByMinime: other === null && cluster.hostConfig !== undefined,
          },
        }),
    fenceAgents: agents,
    serialPorts: ports,
  };
}

const ipSchema = z.array(
  z.object({
    ifname: z.string().optional(),
    addr_info: z.array(z.object({ local: z.string(), prefixlen: z.number(), scope: z.string() })).default([]),
  }),
);

/** Global addresses, which a heartbeat link can use. */
export async function networkAddresses(probe: Probe): Promise<HostFacts['addresses']> {
  const json = await probe.output('ip', '-json', 'address', 'show');
  return parseJson(ipSchema, json, probe.label, 'ip address').flatMap((device) =>
    device.addr_info
      .filter((info) => info.scope === 'global')
      .map((info) => ({ interface: device.ifname ?? '', address: info.local, prefix: info.prefixlen })),
  );
}

export async function fenceAgents(probe: Probe): Promise<string[]> {
  const found = await probe.exec(
    ...[
      'find',
      '/usr/sbin',
      '/sbin',
      '-maxdepth',
      '1',
      '-name',
      'fence_*',
      ...withoutLineBreak,
      '-executable',
      '-printf',
      '%f\\n',
    ],
  );
  // Tools in the fence agents' packages that are not agents.
  const tools = new Set(['fence_ack_manual', 'fence_node', 'fence_tool', 'fence_xvmd', 'fence_virtd']);
  return [...new Set(found.stdout.split('\n'))].filter((name) => name !== '' && !tools.has(name)).toSorted();
}

function nameOf(name: string | undefined): { name?: string } {
  return name === undefined ? {} : { name };
}

/** What a device holds or what uses it, for the screen. Undefined if it is empty and free. */
export function contentOf(device: BlockDevice): string | undefined {
  if (device.usedBy !== undefined) return device.usedBy;
  const { signature } = device;
  if (signature === undefined) return device.readOnly ? 'read-only' : undefined;
  if (signature.type === 'sbd') return 'a poison-pill disk (SBD)';
  if (signature.label === QUORUM_DISK_LABEL) return 'a quorum disk of Minime';
  const label = signature.label === undefined ? '' : ` “${signature.label}”`;
  return `${signature.type}${label}`;
}
