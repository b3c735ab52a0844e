// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { selfTested } from '../../../testing/fixtures/selfTests.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { HostScreen } from '../HostScreen.tsx';

afterEach(cleanup);

const handlers = {
  'hosts.selfTest': () => ({}),
  'hosts.loadHistory': () => ({ samples: [] }),
};
const open = (hostId: string) =>
  act(async () => await renderConsole(<HostScreen hostId={hostId} />, selfTested(), handlers));

it.each([
  ['kvm1', 'Testing: Restore and compare', 'Cancel the test', 'cancel'],
  ['kvm2', 'Live migration: failed', 'Test this host', 'start'],
  ['kvm2', 'Let TCP ports 49152', 'Test again', 'start'],
])('%s shows “%s”, and offers “%s”', async (hostId, text, name, action) => {
  const { bridge } = await open(hostId);
  expect(document.body.textContent).toContain(text);
  await act(async () => fireEvent.click(screen.getByRole('button', { name })));
  expect(bridge.calls.at(-1)).toMatchObject({ name: 'hosts.selfTest', input: { hostId, action } });
});

it('says below a step why it has failed or was skipped, with the names of the hosts', async () => {
  await open('kvm2');
  const shown = (step) => screen.getByText(step).closest('li').textContent;
  expect(shown('Live migration: failed')).toContain('kvm3 does not accept the migration at 10.0.1.13:49152.');
  expect(shown('Test boot: skipped')).toContain('900 MiB of memory free');
});

it('offers none on a host whose program has no self-test', async () => {
  await open('kvm3');
  expect(screen.queryByRole('region', { name: 'Self-test' })).toBeNull();
});
