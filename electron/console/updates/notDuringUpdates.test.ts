import { expect, it } from 'vitest';
import { notDuringUpdates } from './notDuringUpdates.ts';

const view = (id: string, cluster: string, state: string, connection = 'online') => ({
  entry: { id },
  connection: { state: connection },
  sections: {
    cluster: { id: cluster, quorate: true },
    policy: { update: { state, hosts: [{ host: 'kvm1', step: 'rebooting' }] } },
  },
});
const start = (kind: string, ...views: object[]) =>
  notDuringUpdates({ start: () => 'started' }, () => views).start({ kind, title: 'Work', changes: ['b'] });

it('refuses to take a further host away while an update runs', () => {
  for (const kind of ['host-power', 'drill', 'fence-test', 'remove-host', 'update-host-program'])
    expect(() => start(kind, view('b', 'prod', 'running'))).toThrow('while the hosts are being updated');
});

it('allows a stop of the site, work on another cluster, and any work once the update has stopped', () => {
  expect(start('site-stop', view('b', 'prod', 'running'))).toBe('started');
  expect(start('host-power', view('a', 'test', 'running'), view('b', 'prod', 'done'))).toBe('started');
  expect(
    start('host-power', view('a', 'prod', 'running', 'reconnecting'), view('b', 'prod', 'stopped')),
  ).toBe('started');
});
