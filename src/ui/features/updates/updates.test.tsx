// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import type { UpdatePreview, UpdateRun } from '../../../contract/cluster/update.ts';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { embedded } from '../../testing/fixtures/embedded.ts';
import { paused } from '../../testing/fixtures/power.ts';
import { healthy } from '../../testing/fixtures/scenarios.ts';
import { singleHost, updateHandlers, updating, withWitness } from '../../testing/fixtures/updates.ts';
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
  const begin = vi.fn<(input: object) => object>(() => ({}));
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

it('names the packages that are held back, and a host that must still prove itself', async () => {
  const hosts = preview().hosts.map((host) => ({ ...host, heldBack: ['qemu'], isUnproved: true as const }));
  await open(healthy(), { 'update.preview': () => ({ obstacles: [], hosts }) });
  expect(screen.getByRole('row', { name: /^kvm1/ }).textContent).toMatch(/tested again.*Held back: qemu/);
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
  const [again, cancel] = [
    vi.fn<(input: object) => object>(() => ({})),
    vi.fn<(input: object) => object>(() => ({})),
  ];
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

it('says that an update waits for the end of a pause', async () => {
  const snapshot = structuredClone(paused());
  for (const { sections } of snapshot.hosts) sections.policy = updating().hosts[0]?.sections.policy;
  await open(snapshot, {});
  expect(screen.getByText(/waits until you resume high availability/)).toBeTruthy();
});

it('shows the files against unattended upgrades, and writes them on the hosts that need them', async () => {
  const snapshot = structuredClone(healthy());
  const [, second] = snapshot.hosts;
  if (second?.sections.system)
    second.sections.system.updaters = ['needrestart', 'cron-apt', 'of-a-newer-release'];
  const restrain = vi.fn<(input: object) => object>(() => ({}));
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

it('cancels a run only after a confirmation, and offers no second update meanwhile', async () => {
  const cancel = vi.fn<(input: object) => object>(() => ({}));
  await open(updating(), { 'update.cancel': cancel });
  expect(screen.getByRole('row', { name: /^kvm2/ }).textContent).toMatch(
    /Step 5 of 6.*Shut down for now: dc02/,
  );
  expect(screen.queryByRole('region', { name: 'Preview' })).toBeNull();
  await click(button('End the update early…'));
  expect(cancel).not.toHaveBeenCalled();
  await click(button('Update no further host'));
  expect(cancel).toHaveBeenCalledOnce();
});

it('names the VMs of a single host together, and needs the consent to stop them', async () => {
  const snapshot = singleHost();
  await open(snapshot, updateHandlers(snapshot));
  expect(screen.getByRole('heading', { name: 'Update this host' })).toBeTruthy();
  expect(screen.getAllByText('There is no other host.')).toHaveLength(1);
  expect(button('Update 1 host').disabled).toBe(true);
});

it('points to the Overview if the host program is too old for an update', async () => {
  const snapshot = structuredClone(healthy());
  for (const { connection } of snapshot.hosts) connection.program = 'different';
  const message = 'The host program on kvm1 is too old for this.';
  await open(snapshot, {
    'update.preview': () => Promise.reject(new MinimeError({ kind: 'unsupported', message })),
  });
  expect(screen.getByText(message)).toBeTruthy();
  expect(screen.getByRole('link', { name: 'Open the Overview' })).toBeTruthy();
});

it('offers to update the witness, but not while its vote is needed', async () => {
  const snapshot = withWitness();
  const witness = { ...preview().hosts[0], host: '10.0.0.9', vms: [] };
  const answers = [
    { ...witness, obstacles: [{ kind: 'conflict', message: 'prod needs its vote.' }] },
    witness,
  ];
  const update = vi.fn<(input: object) => object>(() => ({ operationId: 'o1' }));
  await open(snapshot, {
    ...updateHandlers(snapshot),
    'update.previewWitness': () => answers.shift(),
    'update.witness': update,
  });
  expect(screen.getByText('prod needs its vote.')).toBeTruthy();
  expect(screen.queryByRole('button', { name: 'Update the witness' })).toBeNull();
  await click(button('Check the witness again'));
  await click(button('Update the witness'));
  expect(update).toHaveBeenCalledOnce();
});

it('publishes a broken QEMU for embedded hosts, and previews again', async () => {
  const [previewed, publish] = [
    vi.fn<(input: object) => object>(() => preview()),
    vi.fn<(input: object) => object>(() => ({})),
  ];
  await open(embedded(), { 'update.preview': previewed, 'embedded.act': publish });
  await click(button('Publish a broken QEMU'));
  expect(publish.mock.calls[0][0]).toHaveProperty('action', {
    kind: 'offer-updates',
    host: 'embedded-1',
    offer: 'broken-qemu',
  });
  expect(previewed).toHaveBeenCalledTimes(2);
});
