import { BlockList, isIPv6, SocketAddress } from 'node:net';
import { MinimeError } from '../../../contract/errors.ts';
import type { HostCallParams } from '../../../contract/host-api/hostProtocol.ts';
import type { Host } from '../../host.ts';
import type { EngineState } from '../../ports/clusterEngine.ts';
import { mustHaveQuorum } from '../../ports/mustHaveQuorum.ts';
import { noteEvent } from '../history/note.ts';

export async function addVirtualIp(host: Host, { spec, by }: HostCallParams<'virtualIp.add'>): Promise<void> {
  const state = await mustHaveQuorum(host, 'change virtual IPs');
  const { name, address, preferredHost } = spec;
  if (preferredHost !== undefined) requireMember(state, preferredHost);
  const twin = state.virtualIps.find((each) => each.name === name || sameAddress(each.address, address));
  if (twin !== undefined) throw taken(`${twin.address} is already the virtual IP ${twin.name}.`);
  await requireNetwork(host, spec);
  if (await host.machine.answersAt(address)) {
    throw taken(`Another machine already uses ${address}.`);
  }
  await host.engine.addVirtualIp(spec);
  await note(host, by, name, `The virtual IP ${name} (${address}/${spec.prefixLength}) was added.`);
}

export async function moveVirtualIp(
  host: Host,
  { name, host: target, by }: HostCallParams<'virtualIp.move'>,
): Promise<void> {
  const state = await mustHaveQuorum(host, 'change virtual IPs');
  requireMember(state, target);
  if (state.members.some((member) => member.name === target && !member.online)) {
    throw new MinimeError({
      kind: 'conflict',
      host: target,
      message: `${target} is not in the cluster now, so the virtual IP ${name} was not moved there.`,
      remedy: `Choose another host, or start ${target} first.`,
    });
  }
  await host.engine.moveVirtualIp(name, target);
  await note(host, by, name, `The virtual IP ${name} was moved to ${target}.`);
}

export async function removeVirtualIp(
  host: Host,
  { name, by }: HostCallParams<'virtualIp.remove'>,
): Promise<void> {
  await mustHaveQuorum(host, 'change virtual IPs');
  await host.engine.removeVirtualIp(name);
  await note(host, by, name, `The virtual IP ${name} was removed.`);
}

async function note(host: Host, by: string | undefined, subject: string, text: string): Promise<void> {
  await noteEvent(host, { kind: 'virtual-ip', severity: 'info', subject, text, by });
}

function requireMember({ members }: EngineState, target: string): void {
  if (members.some(({ name }) => name === target)) return;
  throw new MinimeError({
    kind: 'not-found',
    message: `The cluster has no host ${target}.`,
    remedy: `Its hosts are ${members.map(({ name }) => name).join(', ')}.`,
  });
}

/** Assumes that all hosts of the cluster have the same networks as this one. */
async function requireNetwork(
  host: Host,
  { address, prefixLength, networkCard }: HostCallParams<'virtualIp.add'>['spec'],
): Promise<void> {
  const networks = await host.machine.addresses();
  const own = networks.find((each) => sameAddress(each.address, address));
  if (own !== undefined) throw taken(`${address} is the address of this host itself, on ${own.card}.`);
  const cards = networks.filter(({ card }) => networkCard === undefined || card === networkCard);
  if (networkCard !== undefined && cards.length > 0) return;
  if (
    networkCard === undefined &&
    cards.some((each) => isInNetwork(address, each.address, each.prefixLength))
  ) {
    return;
  }
  throw new MinimeError({
    kind: 'invalid-input',
    message:
      networkCard === undefined
        ? `The host that was asked has no network interface in the subnet of ${address}/${prefixLength}.`
        : `The host that was asked has no network interface ${networkCard} with an address.`,
    cause: `Its networks are ${networks.map((each) => `${each.address}/${each.prefixLength} on ${each.card}`).join(', ')}.`,
    remedy: 'Choose an address in one of these networks, or enter the network interface to use.',
  });
}

const taken = (message: string): MinimeError =>
  new MinimeError({ kind: 'conflict', message, remedy: 'Choose a free address.' });

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');

/** True even if the same address is written in two ways. */
export function sameAddress(a: string, b: string): boolean {
  if (familyOf(a) !== familyOf(b)) return false;
  const written = (address: string): string =>
    new SocketAddress({ address, family: familyOf(address) }).address;
  return written(a) === written(b);
}

/** True if `address` is in the network of `other`, whose prefix has `prefixLength` bits. */
export function isInNetwork(address: string, other: string, prefixLength: number): boolean {
  if (familyOf(address) !== familyOf(other)) return false;
  const network = new BlockList();
  network.addSubnet(other, prefixLength, familyOf(other));
  return network.check(address, familyOf(address));
}
