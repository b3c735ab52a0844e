// @vitest-environment happy-dom

import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Policy } from '../../../contract/cluster/policy.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { editedElsewhere } from '../../testing/fixtures/policy.ts';
import { healthy, prioritized } from '../../testing/fixtures/scenarios.ts';
import { asked, click, open, order, press, row, tell } from '../../testing/prioritiesSteps.tsx';
import { giveHeights } from '../../testing/steps.ts';

// Finding elements by role is slow on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

beforeEach(() => giveHeights(28));
afterEach(() => {
  cleanup();
  vi.restoreAllMocks();
});

it('promises no start if the hosts that fail would cost the quorum', async () => {
  await open(prioritized());
  await screen.findByText(/VMs would start/);
  await click(/^kvm1/);
  await screen.findByText(/^No VM would restart, because the remaining hosts would lose quorum/);
  expect(screen.queryByText(/VMs would start/)).toBeNull();
});

describe('the list of priorities', () => {
  it('shows all VMs in restart order, by tier, and last those in no tier', async () => {
    await open(prioritized());
    expect(order()).toEqual(
      'First dc01 erp-db Normal mail web-1 web-2 files Last Büro_"Süd" gpu-render test-iso In_no_tier build-agent monitoring'
        .split(' ')
        .map((word) => word.replaceAll('_', ' ')),
    );
    expect(screen.getByText(/Revision 4 by anna on desk-4/)).toBeTruthy();
  });

  it('says if no admin has edited the initial policy', async () => {
    await open(healthy());
    expect(screen.getByText(/not edited yet/)).toBeTruthy();
    expect(order().slice(0, 2)).toEqual(['Normal', 'In no tier']);
  });

  it('keeps hidden VMs in place while it is filtered, and explains where a dropped VM goes', async () => {
    const { bridge } = await open(prioritized());
    fireEvent.change(screen.getByLabelText('Filter by name, host or uuid'), { target: { value: 'web' } });
    expect(await screen.findByText('2 of 11 shown')).toBeTruthy();
    expect(screen.getByText(/^The list is filtered: a VM that you drop/)).toBeTruthy();
    await press('web-2', 'ArrowUp', { altKey: true });
    await click('Review and apply');
    await click('Apply');
    const set = bridge.calls.find(({ name }) => name === 'policy.set')?.input as { policy: Policy };
    expect(set.policy.tiers[1]?.vms).toEqual(
      ['mail', 'web-2', 'web-1', 'files'].map((name) => `uuid-${name}`),
    );
  });

  it('moves VMs to the selected tier and place', async () => {
    await open(prioritized());
    fireEvent.click(row('web-1'));
    fireEvent.click(row('monitoring'), { ctrlKey: true });
    await click('Move to…');
    await act(async () => fireEvent.click(screen.getByLabelText('First of the tier')));
    fireEvent.change(screen.getByLabelText('Tier'), { target: { value: '0' } });
    await click('Move');
    expect(order().slice(0, 5)).toEqual(['First', 'web-1', 'monitoring', 'dc01', 'erp-db']);
    await click('Undo');
    expect(order().slice(0, 3)).toEqual(['First', 'dc01', 'erp-db']);
    await click('Redo');
    expect(order().slice(0, 2)).toEqual(['First', 'web-1']);
  });

  it('moves VMs to the tier that was selected, although another admin has removed it meanwhile', async () => {
    const { bridge } = await open(prioritized());
    fireEvent.click(row('web-1'));
    await click('Move to…');
    fireEvent.change(screen.getByLabelText('Tier'), { target: { value: '2' } });
    await tell(bridge, editedElsewhere());
    await click('Move');
    expect(order().slice(order().indexOf('Last'))[1]).toBe('web-1');
    // The admin compares the two before anything is overwritten.
    expect(screen.getByRole('button', { name: 'Compare and decide' })).toBeTruthy();
  });

  it('supports moving VMs by keyboard: pick up, carry, put back', async () => {
    await open(prioritized());
    await press('web-1', ' ');
    await press('web-1', 'ArrowUp');
    expect(screen.getByText('tier Normal, before mail')).toBeTruthy();
    await press('web-1', 'Escape');
    expect(screen.getByText(/nothing has changed/)).toBeTruthy();
    await press('web-1', ' ');
    await press('web-1', 'Home');
    await press('web-1', ' ');
    expect(order().slice(0, 3)).toEqual(['First', 'web-1', 'dc01']);
  });
});

describe('the forecast', () => {
  it('is calculated for the busiest host, and again for the hosts that are selected', async () => {
    const { bridge } = await open(prioritized());
    expect(await within(row('web-1')).findByText(/^→ kvm/)).toBeTruthy();
    expect(asked(bridge).at(-1)?.failed).toEqual(['kvm2']);
    await click(/^kvm1/);
    expect(await within(row('mail')).findByText(/^→ kvm3/)).toBeTruthy();
    expect(asked(bridge).at(-1)?.failed).toEqual(['kvm2', 'kvm1']);
  });

  it('is calculated for the draft and for the policy in force, and marks the differences', async () => {
    const { bridge } = await open(prioritized());
    await within(row('web-1')).findByText(/^→ kvm/);
    fireEvent.click(row('web-1'));
    await click('Rules…');
    await act(async () => fireEvent.click(screen.getByLabelText('Leave it down')));
    await click('Set rules');
    expect(await within(row('web-1')).findByText('stays down: its rule')).toBeTruthy();
    expect(within(row('web-1')).getByText(/^now kvm/)).toBeTruthy();
    const [draft, present] = asked(bridge).slice(-2);
    expect(draft?.policy.rules.vms['uuid-web-1']).toEqual({ restart: 'leave-down' });
    expect(present?.policy.rules.vms['uuid-web-1']).toBeUndefined();
  });

  it('shows why it failed, and leaves the list usable', async () => {
    await open(prioritized(), {
      'policy.forecast': () => {
        throw new MinimeError({ kind: 'unreachable', message: 'No host has told its load yet.' });
      },
    });
    expect(await screen.findByText('No host has told its load yet.')).toBeTruthy();
    await press('web-1', 'ArrowUp', { altKey: true });
    expect(screen.getByText('1 change not applied')).toBeTruthy();
  });
});
