import type { BootReport } from '../../../../../contract/backups/backupWork.ts';

/**
 * Longest duration of a test. Longer than a guest needs that checks its disks first; if it has an agent, the
 * test ends as soon as that answers.
 */
const maxDurationS = { withAgent: 600, without: 180 };
/**
 * Firmware and boot menus also leave the screen unchanged for some seconds, so a test without an agent takes
 * at least this long.
 */
const minDurationS = 60;
/** The guest has settled when its screen has not changed for this long. */
const unchangedScreenS = 20;

/** State of a VM in a test boot at one moment. */
export interface BootState {
  /** Since its start. */
  seconds: number;
  isRunning: boolean;
  agentAnswers: boolean;
  /** True if it asks for a login on its serial port. */
  hasPrompt: boolean;
  /**
   * True if it has sent on its network and written to its disks. Firmware does neither, a boot loader may only write, and a
   * kernel that finds no disk may only send.
   */
  isActive?: boolean;
  /** When its screen last changed, or it last wrote to its serial port, in seconds since its start. */
  stillSince: number;
}

/**
 * True if a system asks for a login in this text: "debian login: ". One that logs in by itself prints "Last login: ".
 */
export const hasLoginPrompt = (text: string): boolean => /\blogin: /i.test(text);

/** Longest duration of a test, in seconds. */
const longestFor = (hadAgent: boolean): number => (hadAgent ? maxDurationS.withAgent : maxDurationS.without);

/**
 * Judges one look at the VM. Returns a report once the outcome is clear, and until then the elapsed share of
 * the longest duration. Pure.
 */
export function verdictOf(
  { seconds, isRunning, agentAnswers, hasPrompt, isActive = false, stillSince }: BootState,
  hadAgent: boolean,
  longest = longestFor(hadAgent),
): { share: number; report?: Omit<BootReport, 'at'> } {
  const share = Math.min(1, seconds / longest);
  const report = (outcome: BootReport['outcome'], text: string) => ({ share: 1, report: { outcome, text } });
  if (!isRunning) return report('failed', `It stopped within ${seconds} s.`);
  if (agentAnswers) return report('booted', `Its guest agent answered after ${seconds} s.`);
  if (hasPrompt) return report('booted', `It asked for a login after ${seconds} s.`);
  if (isActive) return report('booted', `It wrote to its disks and used its network after ${seconds} s.`);
  if (hadAgent) {
    return share < 1
      ? { share }
      : report(
          'failed',
          `Its guest agent, which had answered before the backup, did not within ${seconds} s.`,
        );
  }
  const isSettled = seconds >= minDurationS && seconds - stillSince >= unchangedScreenS;
  return share < 1 && !isSettled
    ? { share }
    : report(
        'unclear',
        `It has no guest agent, and asks for no login on its serial port. This is its screen after ${seconds} s.`,
      );
}

/** A guest that does not boot on an emulated processor may only be too slow there, or lack a feature. */
export const asEmulated = ({ outcome, text }: Omit<BootReport, 'at'>): Omit<BootReport, 'at'> => ({
  outcome: outcome === 'failed' ? 'unclear' : outcome,
  text: `${text} KVM does not work on this host, so its processor was emulated.`,
});
