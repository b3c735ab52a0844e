import { expect, it } from 'vitest';
import { parseStatus } from './statusFile.ts';

const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';

const status = (state: string, own = ''): string => `<domstatus ${state} pid='4711'>
  ${own}
  <domain type='kvm' id='3'>
    <uuid>${uuid}</uuid>
    <devices>
      <interface type='bridge'>
        <target dev='vnet2'/>
      </interface>
      <interface type='direct'>
        <target dev='macvtap0'/>
      </interface>
      <channel type='unix'>
        <target type='virtio' name='org.qemu.guest_agent.0' state='connected'/>
      </channel>
    </devices>
  </domain>
</domstatus>`;
const booted = "state='running' reason='booted'";

it('reads the run, the agent and the network cards of a VM', () => {
  expect(parseStatus(status(booted))).toEqual({
    ...{ uuid, run: '4711 3', hasArrived: false, agent: 'connected', activity: 'runs' },
    taps: [
      { name: 'vnet2', isMacvtap: false },
      { name: 'macvtap0', isMacvtap: true },
    ],
  });
  expect(parseStatus(status("state='running' reason='migrated'"))?.hasArrived).toBe(true);
  expect(parseStatus('')).toBeUndefined();
});

it.each([
  ["state='paused' reason='user'", '', 'paused'],
  ["state='crashed' reason='panicked'", '', 'panicked'],
  [booted, "<job type='none' async='migration out' phase='perform3'/>", 'moving'],
  [booted, "<job type='none' async='backup'/>", 'backed-up'],
])('takes %s %s for %s', (state, own, activity) => {
  expect(parseStatus(status(state, own))?.activity).toBe(activity);
});
