import type { GuestSigns } from '../../../../ports/guests.ts';

export interface GuestStatus extends Omit<GuestSigns, 'sent'> {
  /** The host's side of the VM's network cards. */
  taps: { name: string; isMacvtap: boolean }[];
}

/**
 * Reads the file in which libvirt keeps the state of a running VM for its own restart. Undefined if it has
 * another form. Patterns do, since libvirt wrote the text, and a parser would cost more than the whole look.
 */
export function parseStatus(text: string): GuestStatus | undefined {
  const [, state, reason, pid] = /<domstatus state='(\w+)' reason='([^']*)' pid='(\d+)'/.exec(text) ?? [];
  const start = /^ {2}<domain type='\w+' id='(\d+)'/m.exec(text);
  if (state === undefined || start === null) return undefined;
  const [own, domain] = [text.slice(0, start.index), text.slice(start.index)];
  const uuid = /<uuid>([0-9a-f-]{36})<\/uuid>/.exec(domain)?.[1];
  if (uuid === undefined) return undefined;
  // The metadata before the devices may hold any markup.
  const devices = domain.slice(domain.lastIndexOf('\n    <devices>'));
  const channel = /<target type='virtio' name='org\.qemu\.guest_agent\.0'[^>]*>/.exec(devices)?.[0];
  const isConnected = channel?.includes("state='connected'") === true;
  return {
    uuid,
    run: `${pid} ${start[1]}`,
    // A VM that moves to its replica arrives paused.
    hasArrived: state === 'running' && (reason === 'migrated' || reason === 'unpaused'),
    agent: channel === undefined ? 'none' : isConnected ? 'connected' : 'disconnected',
    activity: activityOf(state, own),
    taps: [...devices.matchAll(/<interface type=.*?<\/interface>/gs)].flatMap(([card]) => {
      const name = /<target dev='([^'/]+)'/.exec(card)?.[1];
      return name === undefined ? [] : [{ name, isMacvtap: /<(interface|actual) type='direct'/.test(card) }];
    }),
  };
}

function activityOf(state: string, own: string): GuestSigns['activity'] {
  if (state === 'crashed') return 'panicked';
  if (state !== 'running' && state !== 'blocked') return 'paused';
  const job = /<job [^>]*async='([^']+)'/.exec(own)?.[1] ?? 'none';
  if (job !== 'none' && job !== 'backup') return 'moving';
  return job === 'backup' || own.includes('<domainbackup') ? 'backed-up' : 'runs';
}
