import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { must, run } from '../command.ts';
import { bridge, hostAddress, hostMac, networks, switchPath } from '../names.ts';
import { isMountPoint } from '../network.ts';

/** A simulated host's place in a lab's management network. */
export interface Place {
  lab: string;
  slot: number;
  /** 1 for e1. */
  number: number;
}

const [management] = networks;
/** Host e*k* is `.10k`, beyond all Linux hosts. */
const offset = 90;

export const esxiAddress = ({ slot, number }: Place): string =>
  hostAddress(slot, management, offset + number);

const port = ({ slot, number }: Place): string => `minime${slot}e${number}m`;
const ip = (namespace: string): string[] => ['nsenter', `--net=${namespace}`, 'ip'];

/** Gives it a network namespace at `namespace`, with a cable to the lab's switch. Does nothing if it has one. */
export async function layCable(place: Place, namespace: string): Promise<void> {
  if (existsSync(namespace) && (await isMountPoint(namespace))) return;
  await writeFile(namespace, '');
  await must(['unshare', `--net=${namespace}`, 'true']);
  const mac = hostMac(place.slot, management, offset + place.number);
  const plug = [
    `link add ${port(place)} type veth peer name vmk0 address ${mac} netns ${namespace}`,
    `link set ${port(place)} master ${bridge(place.slot, management)}`,
  ];
  await must([...ip(switchPath(place.lab)), '-batch', '-'], { stdin: plug.join('\n') });
  const card = ['link set lo up', `address add ${esxiAddress(place)}/24 dev vmk0`, 'link set vmk0 up'];
  await must([...ip(namespace), '-batch', '-'], { stdin: card.join('\n') });
}

export async function setCable(place: Place, up: boolean): Promise<void> {
  await must([...ip(switchPath(place.lab)), 'link', 'set', port(place), up ? 'up' : 'down']);
}

/** Whatever of it exists. */
export async function removeCable(place: Place, namespace: string): Promise<void> {
  await run([...ip(switchPath(place.lab)), 'link', 'delete', port(place)]);
  await run(['umount', namespace]);
}
