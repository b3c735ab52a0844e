import { MinimeError } from '../../../../../src/contract/errors.ts';
import type { Node } from '../../context.ts';
import { testPath } from '../../facts/answers.ts';
import { signatureOf, startOf } from '../../facts/diskContent.ts';
import { type Probe, probeOf } from '../../facts/probe.ts';
import { readSbdHeader, SBD_AREA, type SbdHeader } from '../../facts/sbdHeader.ts';
import type { Design } from '../design.ts';
import { allAre, commandStep, type Step } from '../step.ts';

export type PoisonPillContent =
  | { kind: 'missing' }
  | { kind: 'empty' }
  | { kind: 'sbd'; header: SbdHeader }
  | { kind: 'other'; what: string };

/** Rejects with `storage` if the disk cannot be read. */
export async function poisonPillContent(probe: Probe, device: string): Promise<PoisonPillContent> {
  if (!(await testPath(probe, '-b', device))) return { kind: 'missing' };
  const header = readSbdHeader(await startOf(probe, device, SBD_AREA));
  if (header !== null) return { kind: 'sbd', header };
  const signature = await signatureOf(probe, device);
  if (signature === undefined) return { kind: 'empty' };
  return { kind: 'other', what: signature.type };
}

/** Names on the disk that are not hosts of this cluster: another cluster uses the disk for fencing. */
export function foreignSlots(header: SbdHeader, nodeNames: readonly string[]): string[] {
  // SBD stores names in lower case.
  const ours = new Set(nodeNames.map((name) => name.toLowerCase()));
  return header.slots.filter((slot) => !ours.has(slot.toLowerCase()));
}

/**
 * The leader initialises empty poison-pill disks. A disk that SBD has already initialised is kept as it is,
 * provided that no other cluster has a slot on it and its timeouts match. If the timeouts differ, it is
 * initialised again, unless SBD is running: it reads them only when it starts, and would then refuse the disk
 * and miss every poison pill, while fencing still succeeds (`servant_md` in sbd-md.c).
 */
export function createSteps(plan: Design): Step[] {
  const { fencing } = plan.spec;
  if (fencing.method !== 'sbd-disk') return [];
  const { watchdogS, msgwaitS } = plan.timing;
  return fencing.devices.map((device, index) =>
    commandStep(
      plan.leader,
      'format',
      `poison-pill-${index}`,
      `Initialise the poison-pill disk ${device}`,
      {
        argv: ['sbd', '-d', device, '-1', String(watchdogS), '-4', String(msgwaitS), 'create'],
        done: async (probe) => {
          const content = await poisonPillContent(probe, device);
          return fits(plan, content) || (isOurs(plan, content) && (await runsSbd(probe)));
        },
        guard: async (probe) => refuse(plan, device, await poisonPillContent(probe, device)),
        interruptible: false,
      },
      { destructive: true },
    ),
  );
}

/**
 * The leader gives each host its slot before SBD starts there. Hosts that start together would all take the
 * first free slot, and each round of that contest lasts 2 s (`slot_allocate` in sbd-md.c). SBD aborts its start
 * if it has no slot within the watchdog timeout.
 */
export function slotSteps(plan: Design): Step[] {
  const { fencing, hosts } = plan.spec;
  if (fencing.method !== 'sbd-disk') return [];
  return fencing.devices.flatMap((device, index) =>
    hosts.map(({ nodeName }) =>
      commandStep(
        plan.leader,
        'format',
        `poison-pill-${index}-slot-${nodeName}`,
        `Give ${nodeName} a slot on the poison-pill disk ${device}`,
        {
          argv: ['sbd', '-d', device, 'allocate', nodeName],
          done: async (probe) => hasSlot(await poisonPillContent(probe, device), nodeName),
        },
      ),
    ),
  );
}

const hasSlot = (content: PoisonPillContent, nodeName: string): boolean =>
  content.kind === 'sbd' &&
  content.header.slots.some((slot) => slot.toLowerCase() === nodeName.toLowerCase());

/** Every host must read the same header as the leader, which proves that the path leads to the same disk. */
export function sightSteps(plan: Design, node: Node, signal: AbortSignal): Step[] {
  const { fencing } = plan.spec;
  if (fencing.method !== 'sbd-disk') return [];
  return fencing.devices.map((device, index) =>
    commandStep(node, 'storage', `see-poison-pill-${index}`, `Find the poison-pill disk ${device}`, {
      argv: ['blockdev', '--flushbufs', device],
      done: async (probe) => {
        const [here, there] = await Promise.all([
          poisonPillContent(probe, device),
          poisonPillContent(probeOf(plan.leader.remote, signal), device),
        ]);
        return here.kind === 'sbd' && there.kind === 'sbd' && here.header.uuid === there.header.uuid;
      },
      wait: {
        timeoutMs: 20_000,
        pending: () =>
          Promise.resolve(`${device} on ${node.name} is not the disk that ${plan.leader.name} initialised.`),
      },
    }),
  );
}

const isOurs = (plan: Design, content: PoisonPillContent): boolean =>
  content.kind === 'sbd' && foreignSlots(content.header, names(plan)).length === 0;

const fits = (plan: Design, content: PoisonPillContent): boolean =>
  isOurs(plan, content) &&
  content.kind === 'sbd' &&
  content.header.msgwaitS === plan.timing.msgwaitS &&
  content.header.watchdogS === plan.timing.watchdogS;

const runsSbd = (probe: Probe): Promise<boolean> => allAre(probe, 'is-active', ['sbd.service'], 'active');

function refuse(plan: Design, device: string, content: PoisonPillContent): void {
  if (content.kind === 'empty') return;
  const others = content.kind === 'sbd' ? foreignSlots(content.header, names(plan)) : [];
  if (content.kind === 'sbd' && others.length === 0) return;
  const holds = content.kind === 'other' ? content.what : `poison-pill slots of ${others.join(', ')}`;
  throw new MinimeError({
    kind: 'storage',
    host: plan.leader.name,
    message:
      content.kind === 'missing'
        ? `${device} is not a block device.`
        : `${device} holds data and was not initialised.`,
    ...(content.kind === 'missing' ? {} : { cause: `It holds ${holds}.` }),
    remedy:
      'Choose another device. If the data can go, erase it with: wipefs --all (and dd for a poison-pill disk).',
  });
}

/** Includes removed hosts, which keep their slots: SBD cannot free one. */
const names = (plan: Design): string[] => Object.keys(plan.nodeIds);
