import type { GuestDeath, GuestWatch } from '../../../../contract/vm/guestWatch.ts';

const [watched, notWatched] = ['Watched.', 'Not watched.'];

const states: Record<GuestWatch['state'] | 'off', string> = {
  watched: 'If it hangs, Minime reports that. A rule under Priorities can also restart it.',
  'no-agent':
    'It has no guest agent. Add the channel org.qemu.guest_agent.0 to the VM, and install qemu-guest-agent in the guest.',
  'no-answer':
    'Its guest agent has not answered since the VM started on this host. If that lasts, install and start qemu-guest-agent in the guest.',
  paused: 'It is paused.',
  moving: 'It is being migrated, or its memory is being saved.',
  'backed-up': 'It is being backed up. The watch continues afterwards.',
  storage: 'Its storage does not answer, so a guest that waits cannot be told from one that hangs.',
  off: 'It is off.',
  unknown: 'Its host has not reported on it. If that lasts, update the host program.',
};

/** Whether a guest is watched for hangs. */
export const texts = {
  title: 'Guest',
  watched,
  notWatched,
  states,
  restarts: 'If it hangs, Minime reports that and restarts it.',
  dead: { hung: 'It hangs.', panic: 'It has reported a panic.' } satisfies Record<GuestDeath['why'], string>,
  remedy: 'Force it off and start it, or give it a rule under Priorities.',
  notRestarted: (why: string) => `Minime does not restart it, despite its rule. ${why}`,
  pictured: 'Its screen when it was found dead,',
  notPictured: 'There is no picture of its screen. It was found dead',
  screenOf: (vm: string) => `The screen of ${vm} when its guest was found dead`,
  vmware: {
    beats: {
      tone: 'ok',
      word: watched,
      meaning: 'Minime reports it if the heartbeat of its VMware Tools stops, but does not restart it.',
    },
    lost: { tone: 'warning', word: 'No heartbeat.', meaning: 'After two minutes, it counts as hung.' },
    none: { tone: 'off', word: notWatched, meaning: 'Its host reports no heartbeat of VMware Tools.' },
  } as const,
};
