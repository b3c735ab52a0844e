// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import type { UpdatePreview, UpdateRun } from '../../../contract/cluster/update.ts';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import { healthy } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import type { Handlers } from '../../testing/scriptedBridge.ts';
import { RestrainUpdaters } from '../problems/RestrainUpdaters.tsx';
import { UpdateScreen } from './UpdateScreen.tsx';

afterEach(cleanup);

const [id, gpu] = ['7c0f4f0e-3a55-4c0e-9d55-0d3c1d1f0a01', '7c0f4f0e-3a55-4c0e-9d55-0d3c1d1f0a02'];
const open = (snapshot: Snapshot, handlers: Handlers) =>
  act(async () => await renderConsole((cluster) => <UpdateScreen cluster={cluster} />, snapshot, handlers));
const button = (name: string) => screen.getByRole<HTMLButtonElement>('button', { name });
const click = (element: HTMLElement) => act(async () => fireEvent.click(element));

const preview = (obstacles: UpdatePreview['obstacles'] = []): UpdatePreview => ({
  obstacles,
  hosts: [
    {
      ...{ host: 'kvm1', count: 1, reboot: 'expected', isSkipped: false, obstacles: [] },
      packages: [{ name: 'linux-image-amd64', to: '6.1.2', security: true }],
      vms: [
        { uuid: id, name: 'web', to: 'kvm2' },
        { uuid: gpu, name: 'render', reason: 'It has a device of its host.' },
      ],
    },
  ],
});

it('begins only with the consent to stop the VM that cannot move, and asks again after a new preview', async () => {
  const begin = vi.fn(() => ({}));
  await open(healthy(), { 'update.preview': () => preview(), 'update.begin': begin });
  expect(screen.getByRole('row', { name: /^kvm1/ }).textContent).toMatch(
    /1 package, 1 for security.*Expected.*render must be shut down.*To kvm2: web/,
  );
  const agree = () => click(screen.getByRole('checkbox', { name: /^Shut down render/ }));
  await agree();
  await click(button('Check again'));
  expect(button('Update 1 host').disabled).toBe(true);
  await agree();
  await click(button('Update 1 host'));
  expect(begin).toHaveBeenCalledWith(expect.objectContaining({ mayStop: [gpu] }), expect.anything());
});

it('shows an obstacle in place of the button', async () => {
  await open(healthy(), { 'update.preview': () => preview([{ kind: 'busy', message: 'kvm3 is down.' }]) });
  expect(screen.getByText('kvm3 is down.')).toBeTruthy();
  expect(screen.queryByRole('button', { name: 'Update 1 host' })).toBeNull();
});

it('shows a stopped run although its host still reports an older state, and continues or closes it', async () => {
  const running: UpdateRun = {
    ...{ id, state: 'running', attempt: 1, startedAt: 1, mayStop: [] },
    hosts: [
      { host: 'kvm1', step: 'rebooting' },
      { host: 'kvm2', step: 'waiting' },
    ],
  };
  const stopped: UpdateRun = {
    ...running,
    state: 'stopped',
    failure: { kind: 'timeout', message: 'kvm1 has not returned.' },
  };
  const snapshot = structuredClone(healthy());
  for (const [index, { sections }] of snapshot.hosts.entries())
    if (sections.policy) sections.policy = { ...sections.policy, update: index === 0 ? running : stopped };
  const [again, cancel] = [vi.fn(() => ({})), vi.fn(() => ({}))];
  await open(snapshot, { 'update.continue': again, 'update.cancel': cancel });
  expect(screen.getByText('kvm1 has not returned.')).toBeTruthy();
  expect(screen.getByRole('row', { name: /^kvm1/ }).textContent).toContain('is out of service');
  await click(button('Continue'));
  expect(again).toHaveBeenCalledWith(expect.objectContaining({ id }), expect.anything());
  await click(button('Close the update…'));
  expect(within(screen.getByRole('dialog')).getByText('kvm2 is untouched.')).toBeTruthy();
  await click(button('Close the update'));
  expect(cancel).toHaveBeenCalledOnce();
});

it('shows the files against unattended upgrades, and writes them on the hosts that need them', async () => {
  const snapshot = structuredClone(healthy());
  const [, second] = snapshot.hosts;
  if (second?.sections.system)
    second.sections.system.updaters = ['needrestart', 'cron-apt', 'of-a-newer-release'];
  const restrain = vi.fn(() => ({}));
  await act(async () => {
    await renderConsole((cluster) => <RestrainUpdaters cluster={cluster} />, snapshot, {
      'hosts.restrainUpdaters': restrain,
    });
  });
  await click(button('Leave these updates to Minime…'));
  expect(screen.getByRole('dialog').textContent).toContain('/etc/needrestart/conf.d/zz-minime.conf on kvm2');
  await click(button('Write the files'));
  expect(restrain).toHaveBeenCalledExactlyOnceWith(
    { hostId: 'kvm2', updaters: ['needrestart'] },
    expect.anything(),
  );
});
