// @vitest-environment happy-dom

import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Policy, policySchema } from '../../../contract/cluster/policy.ts';
import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { connection, T0 } from '../../testing/fixtures/hosts.ts';
import { editedElsewhere, editedPolicy, forecastFor, policySection } from '../../testing/fixtures/policy.ts';
import { healthy, NAMES, prioritized } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import type { Handlers, ScriptedBridge } from '../../testing/scriptedBridge.ts';
import { giveHeights } from '../../testing/steps.ts';
import { PrioritiesScreen } from './PrioritiesScreen.tsx';

// Finding elements by role is slow on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

beforeEach(() => giveHeights(28));
afterEach(() => {
  cleanup();
  vi.restoreAllMocks();
});

function Here() {
  const cluster = useConsole(selectClusters)[0];
  return cluster === undefined ? null : <PrioritiesScreen cluster={cluster} />;
}

async function open(snapshot: Snapshot, handlers: Handlers = {}) {
  return await renderConsole(<Here />, snapshot, {
    'policy.forecast': ({ policy, failed }) => forecastFor(snapshot, policySchema.parse(policy), failed),
    'policy.set': ({ policy }) => ({ revision: policy.revision + 1 }),
    ...handlers,
  });
}

const click = (name: string | RegExp) =>
  act(async () => fireEvent.click(screen.getByRole('button', { name })));
const row = (name: string) => screen.getByRole('row', { name: new RegExp(`(^|\\s)${name}\\s`) });
const press = (name: string, key: string, more: object = {}) =>
  act(async () => {
    row(name).focus();
    fireEvent.keyDown(row(name), { key, ...more });
  });
/** Names of VMs and tiers from top to bottom. */
const order = () =>
  [...document.querySelectorAll('.mm-prio-lines > [role="row"]')].map(
    (line) => line.querySelector('.mm-prio-name, strong')?.textContent ?? '',
  );
const tell = (bridge: ScriptedBridge, policy: Policy, editedBy = 'ben on desk-7') =>
  act(async () => {
    for (const hostId of NAMES) {
      const data = policySection(policy, { editedBy });
      bridge.emit('host.section', { hostId, section: 'policy', at: T0, data });
    }
  });
const asked = (bridge: ScriptedBridge) =>
  bridge.calls.flatMap(({ name, input }) =>
    name === 'policy.forecast' ? [input as { policy: Policy; failed: string[] }] : [],
  );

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
