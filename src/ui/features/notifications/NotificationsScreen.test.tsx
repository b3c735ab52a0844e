// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import type { NotificationView } from '../../../contract/cluster/notifications.ts';
import { notificationView, policySection, withPolicy } from '../../testing/fixtures/policy.ts';
import { healthy } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { NotificationsScreen } from './NotificationsScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const from = 'minime@example.net';

const open = async () => {
  const { bridge, client } = await act(() =>
    renderConsole(
      (cluster) => <NotificationsScreen cluster={cluster} />,
      withPolicy(healthy(), policySection(null)),
      {
        'notifications.set': ({ revision }) => ({ revision: revision + 1 }),
      },
    ),
  );
  const to = () => screen.getByRole<HTMLInputElement>('textbox', { name: /^To/ });
  const type = (value: string) => fireEvent.change(to(), { target: { value } });
  const save = () => act(async () => fireEvent.click(screen.getByRole('button', { name: 'Save' })));
  const report = (more: Partial<NotificationView>) =>
    act(async () => {
      const data = policySection(null, { notifications: { ...notificationView(), ...more } });
      for (const hostId of ['kvm1', 'kvm2', 'kvm3'])
        bridge.emit('host.section', { hostId, section: 'policy', at: Date.now(), data });
      // The console gathers events until the next answer.
      await client.call('snapshot', {});
    });
  return { bridge, to, type, save, report };
};

it('keeps what was typed if another admin saves meanwhile, and overwrites nothing unknowingly', async () => {
  const { bridge, to, type, save, report } = await open();
  type('night@example.net');
  await report({ revision: 3, email: { to: ['ben@example.net'], from } });
  expect(to().value).toBe('night@example.net');
  await save();
  // The host refuses a change of settings that are no longer the latest.
  expect(bridge.calls.at(-1)?.input).toMatchObject({ revision: 2 });
});

it('follows another admin while nothing is typed, and its own change once it is saved', async () => {
  const { to, type, save, report } = await open();
  await report({ revision: 3, email: { to: ['ben@example.net'], from } });
  expect(to().value).toBe('ben@example.net');
  type('night@example.net');
  await save();
  await report({ revision: 4, email: { to: ['night@example.net'], from } });
  expect(screen.getByRole<HTMLButtonElement>('button', { name: 'Save' }).disabled).toBe(true);
});

it('sends a new password once, and then forgets it', async () => {
  const { bridge, save, report } = await open();
  const password = () => screen.getByLabelText<HTMLInputElement>('Password');
  fireEvent.change(password(), { target: { value: 'new secret' } });
  await save();
  expect(bridge.calls.at(-1)?.input).toMatchObject({ settings: { smtp: { password: 'new secret' } } });
  await report({ revision: 3 });
  expect(password().value).toBe('');
});
