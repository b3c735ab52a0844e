// @vitest-environment happy-dom

import { act, cleanup, screen, within } from '@testing-library/react';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Policy } from '../../../contract/cluster/policy.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { connection, T0 } from '../../testing/fixtures/hosts.ts';
import { editedElsewhere, editedPolicy, policySection } from '../../testing/fixtures/policy.ts';
import { healthy, prioritized } from '../../testing/fixtures/scenarios.ts';
import { click, open, order, press, tell } from '../../testing/prioritiesSteps.tsx';
import { giveHeights } from '../../testing/steps.ts';

// Finding elements by role is slow on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

beforeEach(() => giveHeights(28));
afterEach(() => {
  cleanup();
  vi.restoreAllMocks();
});

describe('applying', () => {
  it('shows what changes, sends the revision that the draft is based on, and reports that it is in force', async () => {
    const { bridge } = await open(prioritized());
    await press('web-2', 'ArrowUp', { altKey: true });
    await click('Review and apply');
    expect(
      within(screen.getByRole('dialog')).getByText('web-2: Normal, place 3 → Normal, place 2'),
    ).toBeTruthy();
    await click('Apply');
    const set = bridge.calls.find(({ name }) => name === 'policy.set')?.input as {
      clusterId: string;
      policy: Policy;
    };
    expect([set.clusterId, set.policy.revision]).toEqual([CLUSTER_ID, 4]);
    expect(screen.getByText(/^Applied as revision 5/)).toBeTruthy();
    expect(order().slice(3, 6)).toEqual(['Normal', 'mail', 'web-2']);
    expect(screen.getByRole<HTMLButtonElement>('button', { name: 'Review and apply' }).disabled).toBe(true);
  });

  it('says what to do if it is not permitted, and keeps the draft', async () => {
    await open(prioritized(), {
      'policy.set': () => {
        throw new MinimeError({
          kind: 'not-permitted',
          message: 'The policy of prod-a may not be changed.',
          remedy: 'Connect as root.',
        });
      },
    });
    await press('web-2', 'ArrowUp', { altKey: true });
    await click('Review and apply');
    await click('Apply');
    const dialog = screen.getByRole('dialog');
    expect(within(dialog).getByText(/may not be changed/)).toBeTruthy();
    expect(within(dialog).getByText('Connect as root.')).toBeTruthy();
    await click('Keep editing');
    expect(screen.getByText('1 change not applied')).toBeTruthy();
  });

  it('is refused if there is a later revision, and shows the other admin’s changes beside one’s own', async () => {
    const { bridge } = await open(prioritized(), {
      'policy.set': () => {
        throw new MinimeError({ kind: 'conflict', message: 'Revision 5 is in force.' });
      },
    });
    await press('web-2', 'ArrowUp', { altKey: true });
    await press('monitoring', 'ArrowUp', { altKey: true });
    await click('Review and apply');
    await click('Apply');
    expect(screen.getByText(/^Not applied: another admin/)).toBeTruthy();
    await tell(bridge, editedElsewhere());
    await click('Compare and decide');
    const dialog = within(screen.getByRole('dialog'));
    expect(dialog.getByText('Threshold free memory: 2 GiB → 4 GiB')).toBeTruthy();
    expect(dialog.getByText('web-2: Normal, place 3 → Normal, place 2')).toBeTruthy();
    expect(dialog.getByText('1 of your changes cannot be reapplied')).toBeTruthy();
    await click('Reapply my changes');
    expect(order().slice(3, 7)).toEqual(['Normal', 'web-2', 'web-1', 'mail']);
    expect(screen.queryByText(/while you were editing/)).toBeNull();
  });
});

describe('a later revision', () => {
  it('is shown at once if there is no draft', async () => {
    const { bridge } = await open(prioritized());
    await tell(bridge, editedElsewhere());
    expect(order().slice(3, 5)).toEqual(['Normal', 'web-1']);
    expect(screen.queryByText(/while you were editing/)).toBeNull();
  });

  it('is reported at once if there is a draft, and can replace it', async () => {
    const { bridge } = await open(prioritized());
    await press('web-2', 'ArrowUp', { altKey: true });
    await tell(bridge, editedElsewhere());
    expect(order().slice(3, 6)).toEqual(['Normal', 'mail', 'web-2']);
    await click('Review and apply');
    await click('Use theirs, discard mine');
    expect(order().slice(3, 5)).toEqual(['Normal', 'web-1']);
  });

  it('is not replaced by an older one from a host that lags behind', async () => {
    const { bridge } = await open(prioritized());
    await act(async () =>
      bridge.emit('host.section', {
        hostId: 'kvm2',
        section: 'policy',
        at: T0,
        data: policySection({ ...editedPolicy(), revision: 3, tiers: [] as never }),
      }),
    );
    expect(screen.getByText(/Revision 4 by anna/)).toBeTruthy();
  });
});

describe('a cluster that cannot be changed', () => {
  it('is shown with the age of its last state', async () => {
    const snapshot = prioritized();
    for (const host of snapshot.hosts) {
      host.connection = connection({ state: 'reconnecting', since: T0 });
      host.lastHeardAt = Date.now() - 90_000;
    }
    await open(snapshot);
    expect(screen.getByText('The priorities are read-only')).toBeTruthy();
    expect(screen.getByText(/^seen 1 min ago$/)).toBeTruthy();
    await press('web-1', 'ArrowUp', { altKey: true });
    expect(order().slice(3, 6)).toEqual(['Normal', 'mail', 'web-1']);
    expect(screen.queryByRole('button', { name: 'Move to…' })).toBeNull();
  });

  it('does not include one with a single host that is read-only here', async () => {
    const snapshot = prioritized();
    const [first] = snapshot.hosts;
    if (first !== undefined) {
      first.connection = connection({ privilege: 'none' });
      first.lastHeardAt = T0 + 1;
    }
    await open(snapshot);
    expect(screen.queryByText('The priorities are read-only')).toBeNull();
  });

  it('says that the policy is being read until a host reports it', async () => {
    const snapshot = healthy();
    for (const host of snapshot.hosts) delete host.sections.policy;
    const { bridge } = await open(snapshot);
    expect(screen.getByLabelText('Reading the policy')).toBeTruthy();
    await tell(bridge, editedPolicy());
    expect(order()).toContain('dc01');
  });
});
