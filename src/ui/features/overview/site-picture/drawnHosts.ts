import type { Tone } from '../../../components/status/Status.tsx';
import { routeHref } from '../../../routes/routes.ts';
import type { QuorumDiskRow } from '../../../store/selectors/quorumDisks.ts';
import type { InventoryHost } from '../../hosts/list/inventoryHost.ts';
import { vmRoute } from '../../vms/rows/inventory.ts';
import type { ShownVm } from '../../vms/rows/shownVm.ts';
import { flawTone, placementStatus } from '../quorumDiskStatus.ts';
import { texts as overviewTexts } from '../texts.ts';
import type { HostLink } from './hostLinks.ts';
import { texts } from './texts.ts';

interface Said {
  tone: Tone;
  word: string;
}

/** All that the picture shows of a host, as plain data, so that a host is drawn again only if this changes. */
export interface DrawnHost {
  key: string;
  name: string;
  href: string | undefined;
  platform: string;
  status: Said;
  /** The worst tone of the host, its links, its quorum disk and its VMs. */
  worst: Tone;
  links: HostLink[];
  disk: Said | undefined;
  vmCount: number;
  /** The VMs that there is room for, the worst first. */
  vms: (Said & { key: string; name: string; href: string })[];
}

interface SiteParts {
  hosts: readonly InventoryHost[];
  vms: readonly ShownVm[];
  links: ReadonlyMap<string, HostLink[]>;
  disks: readonly QuorumDiskRow[];
  inMaintenance: readonly string[];
  isLive: boolean;
}

/** More boxes than this do not fit side by side. */
const mostBoxes = 6;
/** The boxes share room for so many names of VMs. */
const mostVms = 36;

const ranks: Partial<Record<Tone, number>> = { error: 4, warning: 3, unknown: 2, waiting: 1, working: 1 };
const rankOf = (tone: Tone): number => ranks[tone] ?? 0;

export const linkTone: Record<HostLink['state'], Tone> = {
  up: 'ok',
  partial: 'warning',
  down: 'error',
  unknown: 'unknown',
};

/**
 * Decides what the picture shows. Each host of a small site has a box with details. In a large one, only the hosts with
 * the worst faults do, and the others have a small tile. Pure.
 */
export function drawnHosts(parts: SiteParts): { boxes: DrawnHost[]; tiles: DrawnHost[] } {
  const byHost = vmsByHost(parts.vms);
  const vmsOf = ({ name, vmware }: InventoryHost) => byHost.get(placeOf(name, vmware)) ?? [];
  const all = parts.hosts.map((host) => ({ vms: vmsOf(host), drawn: drawnHost(host, vmsOf(host), parts) }));
  const boxed =
    all.length <= mostBoxes
      ? all
      : all
          .filter(({ drawn }) => rankOf(drawn.worst) >= rankOf('warning'))
          .sort((a, b) => urgencyOf(b.drawn) - urgencyOf(a.drawn))
          .slice(0, mostBoxes);
  const room = Math.floor(mostVms / (all.length <= mostBoxes ? all.length : mostBoxes));
  return {
    boxes: boxed.map(({ drawn, vms }) => ({ ...drawn, vms: worstOf(vms, room) })),
    tiles: all.filter((host) => !boxed.includes(host)).map(({ drawn }) => drawn),
  };
}

/** A host that has failed itself comes before one with a failed part. */
const urgencyOf = ({ status, worst }: DrawnHost): number => rankOf(status.tone) + rankOf(worst);

/** A Workstation host may have the name of the Linux host that it runs on. */
const placeOf = (host: string, vmware: object | undefined): string => (vmware ? `vmware ${host}` : host);

/** A VM is drawn on each host that runs it, or else on the one that has it, or has failed with it. */
function vmsByHost(vms: readonly ShownVm[]): Map<string, ShownVm[]> {
  const byHost = new Map<string, ShownVm[]>();
  for (const vm of vms) {
    const resting = vm.kvm?.left === null ? vm.reporter : (restartedOn(vm) ?? vm.home);
    for (const name of vm.runningOn.length > 0 ? new Set(vm.runningOn.map((on) => on.name)) : [resting]) {
      const place = placeOf(name, vm.vmware);
      const there = byHost.get(place);
      if (there === undefined) byHost.set(place, [vm]);
      else there.push(vm);
    }
  }
  return byHost;
}

/** The record of a failover may name the new host of a VM before that host reports the VM. */
function restartedOn({ kvm }: ShownVm): string | undefined {
  const told = kvm?.left?.told;
  return told?.outcome === 'running' || told?.outcome === 'running-elsewhere'
    ? (told.host ?? undefined)
    : undefined;
}

function drawnHost(host: InventoryHost, vms: readonly ShownVm[], parts: SiteParts): DrawnHost {
  const { key, name, href, platform, vmware } = host;
  const links = (vmware ? undefined : parts.links.get(name)) ?? [];
  const row = vmware ? undefined : parts.disks.find(({ home }) => home === name);
  const disk = row && diskStatus(row, parts.isLive);
  const status: Said =
    host.status.tone === 'ok' && parts.inMaintenance.includes(name)
      ? { tone: 'info', word: texts.inMaintenance }
      : host.status;
  const worst = [
    ...links.map(({ state }) => linkTone[state]),
    ...(disk === undefined ? [] : [disk.tone]),
    ...vms.map((vm) => vm.status.tone),
  ].reduce((one, other) => (rankOf(other) > rankOf(one) ? other : one), status.tone);
  return { key, name, href, platform, status, worst, links, disk, vmCount: vms.length, vms: [] };
}

function diskStatus(row: QuorumDiskRow, isLive: boolean): Said {
  const placed = placementStatus(row, isLive);
  const flaw = row.flaws.find(({ state }) => flawTone[state] === 'error');
  if (placed.tone !== 'ok' || flaw === undefined) return placed;
  return { tone: 'error', word: texts.diskFlawed(overviewTexts.quorumDisks.flawed(flaw.number, flaw.state)) };
}

const worstOf = (vms: readonly ShownVm[], room: number): DrawnHost['vms'] =>
  vms
    .toSorted((a, b) => rankOf(b.status.tone) - rankOf(a.status.tone))
    .slice(0, room)
    .map((vm) => {
      const { tone, word } = vm.status;
      return { key: vm.key, name: vm.name, href: routeHref(vmRoute(vm)), tone, word };
    });
