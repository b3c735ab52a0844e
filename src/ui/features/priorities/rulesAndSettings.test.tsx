// @vitest-environment happy-dom

import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { prioritized } from '../../testing/fixtures/scenarios.ts';
import { click, open } from '../../testing/prioritiesSteps.tsx';
import { giveHeights } from '../../testing/steps.ts';

// Finding elements by role is slow on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

beforeEach(() => giveHeights(28));
afterEach(() => {
  cleanup();
  vi.restoreAllMocks();
});

describe('rules', () => {
  const openTab = async () => {
    await open(prioritized());
    await act(async () => fireEvent.click(screen.getByRole('tab', { name: 'Rules' })));
  };

  it('set the order of preferred hosts by keyboard', async () => {
    await openTab();
    await click('Edit rules of erp-db');
    const add = screen.getByLabelText('Add a preferred host');
    await act(async () => fireEvent.change(add, { target: { value: 'kvm3' } }));
    const handle = () => screen.getByRole('button', { name: /^kvm3, place/ });
    await act(async () => fireEvent.keyDown(handle(), { key: 'ArrowUp' }));
    expect(document.activeElement).toBe(handle());
    expect(screen.getByText('kvm3: place 2 of 3')).toBeTruthy();
    await click('Remove kvm1');
    await click('Set rules');
    await click('Review and apply');
    expect(screen.getByText('erp-db: prefers kvm2, then kvm1 → prefers kvm2, then kvm3')).toBeTruthy();
  });

  it('keep VMs apart only if possible', async () => {
    await openTab();
    await click('Edit rule Web');
    await act(async () => fireEvent.click(screen.getByText('Keep apart if possible')));
    await click('Change');
    await click('Review and apply');
    expect(screen.getByText('Rule Web: keep apart → keep apart if possible')).toBeTruthy();
  });
});

describe('thresholds and settings', () => {
  it('set a threshold for a single host, and remove it again', async () => {
    await open(prioritized());
    await act(async () => fireEvent.click(screen.getByRole('tab', { name: 'Thresholds' })));
    await click('Set own value: memory of kvm1');
    const field = screen.getByRole<HTMLInputElement>('spinbutton', {
      name: 'Memory to keep free on kvm1, in GiB',
    });
    await act(async () => {
      fireEvent.change(field, { target: { value: '12' } });
      fireEvent.blur(field);
    });
    await click('Review and apply');
    expect(screen.getByText('Threshold free memory of kvm1: same as the cluster → 12 GiB')).toBeTruthy();
    await click('Keep editing');
    await click('Use the common value: memory of kvm1');
    expect(screen.queryByText(/not applied/)).toBeNull();
  });

  it('keep a wrong number as it was typed, and neither hide nor apply it', async () => {
    await open(prioritized());
    const openTab = (name: string) => act(async () => fireEvent.click(screen.getByRole('tab', { name })));
    await openTab('Thresholds');
    const type = async (name: RegExp, value: string) => {
      const field = screen.getByRole<HTMLInputElement>('spinbutton', { name });
      await act(async () => fireEvent.change(field, { target: { value } }));
      await act(async () => fireEvent.blur(field));
      return field;
    };
    await type(/^Memory to keep free on all/, '1.5');
    const field = await type(/^Highest CPU use of all/, '150');
    expect(field.value).toBe('150');
    screen.getByText(/^Enter a number from 0 to 100/);
    await openTab('Failover');
    await click('Review and apply');
    expect([screen.queryByRole('dialog'), document.activeElement]).toEqual([null, field]);
    await type(/^Highest CPU use of all/, '80');
    await click('Review and apply');
    expect(screen.getByRole('dialog').textContent).toMatch(/→ 1\.5.GiB.*→ 80.%/);
  });

  it('allow memory to be overcommitted', async () => {
    await open(prioritized());
    await act(async () => fireEvent.click(screen.getByRole('tab', { name: 'Thresholds' })));
    const field = screen.getByRole('spinbutton', { name: /^Overcommitment of memory/ });
    await act(async () => {
      fireEvent.change(field, { target: { value: '25' } });
      fireEvent.blur(field);
    });
    await click('Review and apply');
    expect(screen.getByText(/^Overcommitment of memory: 0.% → 25.%$/)).toBeTruthy();
  });

  it('decide what happens to a VM if no host has CPU to spare', async () => {
    await open(prioritized());
    await act(async () => fireEvent.click(screen.getByRole('tab', { name: 'Thresholds' })));
    const anyway = screen.getByLabelText<HTMLInputElement>('Start it anyway');
    expect(anyway.checked).toBe(true);
    await act(async () => fireEvent.click(screen.getByLabelText('Leave it down')));
    await click('Review and apply');
    expect(
      screen.getByText(/push every host over its CPU threshold: start it anyway → leave it down/),
    ).toBeTruthy();
  });

  it('change how a failover works', async () => {
    await open(prioritized());
    await act(async () => fireEvent.click(screen.getByRole('tab', { name: 'Failover' })));
    await click('VMs started on one host at the same time: more');
    await act(async () => fireEvent.click(screen.getByLabelText('Automatically (live migration)')));
    await click('Review and apply');
    const dialog = within(screen.getByRole('dialog'));
    expect(dialog.getByText('Starts on one host at a time: 4 → 5')).toBeTruthy();
    expect(dialog.getByText('VMs move home: manually → automatically (live migration)')).toBeTruthy();
  });
});
