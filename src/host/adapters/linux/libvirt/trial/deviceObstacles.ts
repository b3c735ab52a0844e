import { isDisk } from '../../../../../contract/vm/passedDevice.ts';
import { lackText, type TrialDevice, type TrialObstacle } from '../../../../../contract/vm/trial.ts';
import { child, children, parseXml } from '../../../../../util/xml.ts';
import type { VmContent } from '../../../../ports/hypervisor.ts';
import { devicesIn } from '../definitions/domainDevices.ts';
import { type HostDevice, hasData } from '../devices/hostDevices.ts';
import type { OwnCards } from '../devices/ownCards.ts';
import { obstacleOf } from './obstacleOf.ts';

export interface DeviceVerdict {
  obstacles: TrialObstacle[];
  /** What the VM needs, and what this host has. */
  devices: TrialDevice[];
  /** Devices that cannot be judged, in words. */
  leftOut: string[];
}

/**
 * Judges the devices that a trial leaves out: does this host have equal ones, and are they free? `here`: the
 * devices of this host. Pure.
 */
export function judgeDevices(
  { xml, devices: known = [] }: Pick<VmContent, 'xml' | 'devices'>,
  cards: OwnCards,
  here: readonly HostDevice[],
): DeviceVerdict {
  const wanted = known.filter((device) => !isDisk(device)).map(({ type }) => type);
  const passed = [...new Set(wanted)].map((type): TrialDevice => {
    const equal = here.filter((device) => device.type === type);
    return {
      type,
      needed: wanted.filter((each) => each === type).length,
      free: equal.filter(({ isFree }) => isFree).length,
    };
  });
  const devices = [...passed, ...cards.devices];
  const lacking = devices.filter(({ needed, free }) => free < needed);
  return {
    obstacles: [
      ...lacking.map(({ type, needed, free }) => ({
        title: lackText({ type, needed }),
        cause: `The VM has ${needed === 1 ? 'one' : needed} for itself, and ${countOf(type, here, free)}.`,
        remedy: hasData(type)
          ? 'The data on its drives is nowhere else. Move it to a disk on shared storage.'
          : 'Install one there, or free one that another VM or the host itself uses.',
      })),
      ...cards.inactive.map((network) => obstacleOf(`network '${network}' is not active`)),
    ],
    devices,
    leftOut: isAnyUnknown(xml, wanted.length) ? ['passed-through devices'] : [],
  };
}

function countOf(type: string, here: readonly HostDevice[], free: number): string {
  const there = Math.max(free, here.filter((device) => device.type === type).length);
  return there === 0 ? 'that host has none' : `${free} of ${there} there are free`;
}

/**
 * True if some of the VM's devices are of a kind that we do not know, or were not identified on their host. Those
 * that the VM can do without do not matter.
 */
function isAnyUnknown(xml: string, identified: number): boolean {
  const all = children(child(parseXml(xml, 'domain'), 'devices'), 'hostdev').length;
  const known = devicesIn(xml);
  const optional = known.filter(({ isOptional }) => isOptional).length;
  return Math.max(all, known.length) - optional > identified;
}
