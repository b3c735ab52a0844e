import { shownPlace } from '../../contract/backups/machinePlace.ts';
import { dayOf, usbDisksOf, type VaultView } from '../../contract/backups/vault.ts';
import { type VaultPlan } from '../../contract/backups/vaultWork.ts';
import { count, formatBytes } from '../../util/words.ts';

export const vaultModeTexts: Record<VaultView['mode'], string> = {
  locked: 'locked',
  unlocked: 'not locked: it can be deleted from the hosts',
  'read-only': 'only for reading',
};

/** What an admin must know before a vault is saved, for the console and the command line. */
export function vaultPlanText(plan: VaultPlan): string[] {
  const { address, mode, flaw, points, unproven } = plan;
  const why = usbDisksOf(address).length > 0 ? ' while it is plugged in' : `, since ${flaw}`;
  const found = [
    `${shownPlace(address)} is ${vaultModeTexts[mode]}${flaw === undefined ? '' : why}.`,
    ...(plan.logins === undefined ? [] : [`${plan.logins}.`]),
    ...(plan.leaves === undefined ? [] : [`The locks in ${shownPlace(plan.leaves)} are no longer extended.`]),
    ...(points === 0 && plan.leaves === undefined ? [] : [`It has ${count(points, 'restore point')}.`]),
    ...(unproven === 0
      ? []
      : [
          `${unproven} of them may be the intruder's. The fingerprints in a backup summary from before the intrusion prove those that are not.`,
        ]),
    ...matches(plan),
  ];
  return mode === 'read-only'
    ? found
    : [...found, ...consequences(plan), ...costs(plan), ...lackOfRoom(plan)];
}

function matches({ fingerprints }: VaultPlan): string[] {
  if (fingerprints === undefined) return [];
  const { given, matched } = fingerprints;
  const found = `Fingerprints that match a copy in this vault: ${matched} of ${given}.`;
  return [
    matched > 0 ? found : `${found} Take a summary that names this vault, and whose copies have not expired.`,
  ];
}

function consequences({
  mode,
  until,
  monthlyUntil,
  points,
  hasNewKeys,
  keepsLonger,
  region,
}: VaultPlan): string[] {
  const monthly =
    monthlyUntil === until ? ', with no monthly ones' : `, the first of a month until ${dayOf(monthlyUntil)}`;
  return [
    `A copy of today stays until ${dayOf(until)}${monthly}. Minime rounds such dates up by up to ten days. The data of a copy stays as long as later copies need it.`,
    ...(mode === 'locked'
      ? ['A lock cannot be undone: its space stays taken until then, and a provider bills for it.']
      : []),
    ...(keepsLonger === true && region !== undefined
      ? [
          'First renew the policy of the access key: the old one may refuse these dates, and copies would fail.',
        ]
      : []),
    ...(points > 0 && hasNewKeys
      ? ['The hosts get new keys, so the next copy of each VM is a full one.']
      : []),
  ];
}

function costs({ estimate }: VaultPlan): string[] {
  if (estimate === undefined) return [];
  const { first, perDay, stored, rate } = estimate;
  const minutes = Math.ceil(first / rate / 60);
  const time = minutes < 120 ? count(minutes, 'minute') : count(Math.round(minutes / 60), 'hour');
  return [
    `The first copy uploads about ${formatBytes(first)}: ${time} at ${Math.ceil(rate / 125_000)} Mbit/s.`,
    `Each day then adds about ${formatBytes(perDay)}, and the vault settles at about ${formatBytes(stored)}.`,
  ];
}

function lackOfRoom({ estimate, points }: VaultPlan): string[] {
  if (estimate?.free === undefined || estimate.free >= estimate.stored || points > 0) return [];
  return [
    estimate.free < estimate.first
      ? 'It has too little room even for the first copy.'
      : 'It has too little room to keep copies for so long.',
  ];
}
