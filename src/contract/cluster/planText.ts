import { lossInWords } from '../vm/replicas.ts';
import type { PlannedStart, PlannedStaysDown, Refusal, RefusalReason } from './plan.ts';

/** Texts for the planner's reasons. Screens, records and mails use the same ones. */

const memoryUnits = [
  { name: 'GiB', bytes: 1024 ** 3, digits: 1 },
  { name: 'MiB', bytes: 1024 ** 2, digits: 0 },
  { name: 'KiB', bytes: 1024, digits: 0 },
] as const;

type MemoryUnit = (typeof memoryUnits)[number];

function inUnit(
  bytes: number,
  { name, bytes: size, digits }: MemoryUnit,
  round: (value: number) => number,
): string {
  const scale = 10 ** digits;
  return `${round((bytes / size) * scale) / scale} ${name}`;
}

/** Uses the largest unit in which the value does not round to zero. */
function sizeText(bytes: number, round: (value: number) => number): string {
  const unit = memoryUnits.find((one) => bytes >= one.bytes / 10 ** one.digits) ?? memoryUnits[0];
  return inUnit(bytes, unit, round);
}

/**
 * Compares free memory, rounded down, with the threshold that it is below. Uses the largest unit in which the
 * two differ, so that no refusal reads "2 GiB is less than 2 GiB".
 */
function belowThreshold(free: number, threshold: number): string {
  const unit = memoryUnits.find(
    (one) => inUnit(free, one, Math.floor) !== inUnit(threshold, one, Math.floor),
  );
  const [remains, least] = [free, threshold].map((bytes) =>
    unit === undefined ? `${bytes} bytes` : inUnit(bytes, unit, Math.floor),
  );
  return `only ${remains} would stay free (minimum ${least})`;
}

function memoryText(freeAfter: number, threshold: number): string {
  if (freeAfter >= 0) return belowThreshold(freeAfter, threshold);
  const [missing, least] = [sizeText(-freeAfter, Math.ceil), sizeText(threshold, Math.floor)];
  if (threshold === 0) return `${missing} too little memory`;
  return `${missing} too little memory (${least} must stay free)`;
}

/** The host's page shows more free memory than the plan, which would look like a mistake. */
const reservedText = (reserved: number | undefined): string =>
  reserved === undefined
    ? ''
    : `, since its running VMs may still take ${sizeText(reserved, Math.ceil)} more than overcommitment allows`;

/** Rounds up to a tenth. */
const percentText = (percent: number): string => `${Math.ceil(percent * 10 - 1e-6) / 10} %`;

/**
 * Formats an estimated load, which is a sum of separate measurements. Rounded up, so that a value over a
 * threshold also looks that way, and limited to 100 %: VMs cannot use more.
 */
export const aboutPercent = (percent: number): string =>
  `about ${Math.min(100, Math.ceil(percent - 1e-6))} %`;

/**
 * "n3 about 97 %, the threshold is 90 %". Gives no figure if the threshold is 100 %, since it would say
 * nothing.
 */
const cpuOverText = (percentAfter: number, threshold: number): string =>
  threshold >= 100
    ? 'more than there is'
    : `${aboutPercent(percentAfter)}, the threshold is ${percentText(threshold)}`;

function reasonText(reason: RefusalReason): string {
  switch (reason.kind) {
    case 'unavailable':
    case 'excluded':
      return reason.detail;
    case 'not-allowed':
      return 'it is not one of the allowed hosts';
    case 'memory':
      return memoryText(reason.freeAfter, reason.threshold) + reservedText(reason.reserved);
    case 'cpu':
      return `CPU use would be ${cpuOverText(reason.percentAfter, reason.threshold)}`;
    case 'keep-apart':
      return `rule "${reason.rule}" keeps it apart from ${reason.vm}, which is there`;
    case 'keep-together':
      return `rule "${reason.rule}" keeps it together with ${reason.vm}, which is on ${reason.on}`;
    case 'preferred-elsewhere':
      return reason.proved === true
        ? `possible, but not tried yet; a trial start on ${reason.preferred} worked`
        : `possible, but ${reason.preferred} is preferred`;
    case 'less-even':
      return `possible, but at ${percentText(Math.min(100, reason.loadAfter))} load; the chosen host balances better`;
  }
}

/** "n3: only 1.2 GiB would stay free (minimum 2 GiB)". */
export function refusalText({ host, reasons }: Refusal): string {
  return `${host}: ${reasons.map(reasonText).join('; ')}`;
}

/** A sentence for a remedy if a host lacks nothing for one of these VMs but reserved memory. Otherwise empty. */
export function overcommitAdvice(vms: readonly Pick<PlannedStaysDown, 'refused'>[]): string {
  const isForReserved = ({ reasons }: Refusal): boolean =>
    reasons.every((reason) => reason.kind === 'memory' && reason.reserved !== undefined);
  return vms.some(({ refused }) => refused.some(isForReserved))
    ? ' Memory is free, but reserved for running guests: to use it, raise “Overcommitment of memory” under Priorities, Thresholds.'
    : '';
}

/** Reports that a VM starts on a host beyond its CPU threshold. Null if the host stays within it. */
export function overCpuText({ host, overCpu }: Pick<PlannedStart, 'host' | 'overCpu'>): string | null {
  if (overCpu === undefined) return null;
  return `over the CPU threshold: ${host} would use ${cpuOverText(overCpu.percentAfter, overCpu.threshold)}`;
}

/** One sentence for each group rule that is broken for a VM that starts, and for what it loses. */
export function yieldedTexts({
  host,
  yielded = [],
  losesS,
}: Pick<PlannedStart, 'host' | 'yielded' | 'losesS'>): string[] {
  const rules = yielded.map((rule) => {
    const why =
      rule.kind === 'keep-apart' ? `it shares ${host} with ${rule.vm}` : `${rule.vm} is on ${rule.on}`;
    return `Rule "${rule.rule}" is broken so that no VM stays down: ${why}.`;
  });
  return losesS === undefined
    ? rules
    : [...rules, `It starts from its replica, and loses about ${lossInWords(losesS)}.`];
}

/** Why a VM stays down, in one sentence. The reasons of each host are in `refused`. */
export function staysDownText({
  cause,
  detail,
  makesRoom,
}: Pick<PlannedStaysDown, 'cause' | 'detail' | 'makesRoom'>): string {
  switch (cause) {
    case 'rule':
      return 'Its rule says to leave it down.';
    case 'unprotected':
      return `It cannot be started on another host: ${detail ?? 'it is not protected'}.`;
    case 'no-host':
      return makesRoom === undefined
        ? 'No host can take it.'
        : `No host can take it. ${makesRoom.from} could if ${makesRoom.vm} were moved to ${makesRoom.to}.`;
    case 'undecided':
      return 'No host was found for it before the search reached its limit; there may be one.';
  }
}
