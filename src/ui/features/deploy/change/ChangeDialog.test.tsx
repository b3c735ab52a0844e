// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { changeHandlers, deployedSpec, withSpareHost } from '../../../testing/fixtures/changes.ts';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { ipmi } from '../../../testing/fixtures/deployment.ts';
import { facts } from '../../../testing/fixtures/facts.ts';
import { unfenced } from '../../../testing/fixtures/failovers.ts';
import { bare, healthy, hostDown } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { click, confirm, dialog, type } from '../../../testing/steps.ts';
import { ChangeDialog } from './ChangeDialog.tsx';

afterEach(cleanup);

const watchdog = { method: 'sbd-watchdog', watchdog: { device: '/dev/watchdog' } };
const withWitness = deployedSpec(2, { fencing: watchdog, witness: { hostId: '', address: 'pi.lan' } });

async function open(kind, spec, snapshot = healthy(), more = {}) {
  const handlers = {
    ...changeHandlers(spec),
    'deploy.facts': ({ hostIds }) => ({
      hosts: hostIds.map((hostId) => ({ ...facts(Number(hostId.at(-1))), hostId })),
      ...{ sharedFolders: [], errors: [] },
    }),
    'deploy.fenceAgent': () => ipmi,
    ...more,
  };
  const shown = <ChangeDialog kind={kind} clusterId={CLUSTER_ID} close={() => undefined} />;
  const { bridge } = await act(async () => renderConsole(shown, withSpareHost(snapshot), handlers));
  return (call) => bridge.calls.findLast(({ name }) => name === call)?.input;
}

const select = (label, value) => act(async () => type(label, value));

it('replaces the host that is down, after a preview and its typed name', async () => {
  const down = hostDown().hosts.find(({ connection }) => connection.state !== 'online').entry.id;
  const last = await open('replaceHost', deployedSpec(3), hostDown());
  expect(dialog().getByLabelText(`${down} (not online)`).checked).toBe(true);
  await select('New host', 'kvm4');
  await confirm('Preview');
  await confirm('Start the change');
  expect(last('deploy.change')).toBeUndefined();
  type(/^Type|to confirm/i, down);
  await confirm('Start the change');
  const host = { hostId: 'kvm4', nodeName: 'kvm4', linkAddresses: ['10.77.1.14', '10.77.2.14'] };
  expect(last('deploy.change')).toEqual({
    ...{ clusterId: CLUSTER_ID, reviewed: 'p1', confirm: down },
    change: { remove: [down], add: { host } },
  });
});

it('warns before a host is removed whose VMs still wait for their failover', async () => {
  const warning = /^VMs of kvm3 have not been restarted/;
  await open('removeHost', deployedSpec(3), unfenced());
  await confirm('Preview');
  expect(dialog().getByText(warning)).toBeTruthy();
  cleanup();
  await open('removeHost', deployedSpec(3));
  await act(async () => fireEvent.click(dialog().getByLabelText('kvm3')));
  await confirm('Preview');
  expect([dialog().queryByText(warning), dialog().queryByText('Start the change') !== null]).toEqual([
    null,
    true,
  ]);
});

it('removes a witness without choosing a fencing that two hosts cannot have', async () => {
  const last = await open('changeWitness', withWitness);
  await confirm('Preview');
  expect(dialog().getByText('You have not changed anything.')).toBeTruthy();
  await select('Witness', '');
  await confirm('Preview');
  expect(last('deploy.previewChange').change).toEqual({ witness: null });
});

it('brings the former watchdog back with a witness', async () => {
  const insteadOf = { watchdog: { device: '/dev/watchdog1' }, watchdogS: 8 };
  const last = await open('addWitness', deployedSpec(2, { fencing: { method: 'manual', insteadOf } }));
  await select('Witness', 'kvm4.example.net');
  await confirm('Preview');
  expect(last('deploy.previewChange').change).toEqual({
    witness: { hostId: 'kvm4', address: 'kvm4.example.net' },
    fencing: { method: 'sbd-watchdog', ...insteadOf },
  });
});

it('leads from a change that cannot be finished to other choices', async () => {
  const last = await open('finishChange', withWitness, healthy(), {
    'deploy.previewChange': () => {
      throw new MinimeError({ kind: 'unreachable', message: 'The witness is gone.' });
    },
  });
  expect(last('deploy.previewChange').change).toEqual({});
  expect(dialog().getByText(/The witness is gone/)).toBeTruthy();
  await confirm('Change the choices');
  await click(dialog().getByLabelText('Also change the witness or the fencing'));
  await select('Witness', '');
  await confirm('Preview');
  expect(last('deploy.previewChange').change).toEqual({ witness: null });
});

it('describes the selected host, even if one selected before answers later', async () => {
  const snapshot = healthy();
  const free = bare().hosts.map((host) => ({
    ...host,
    entry: { ...host.entry, id: `free-${host.entry.id}` },
  }));
  snapshot.hosts.push(...free);
  let answer = () => undefined as void;
  const late = new Promise<void>((resolve) => {
    answer = resolve;
  });
  const { bridge } = await act(async () =>
    renderConsole(<ChangeDialog kind="addHost" clusterId={CLUSTER_ID} close={() => undefined} />, snapshot, {
      ...changeHandlers(),
      'deploy.facts': async ({ hostIds: [id] }) => {
        if (id === 'free-kvm1') await late;
        const hostname = id === 'free-kvm1' ? 'one' : 'two';
        return { hosts: [facts(1, { hostname })], sharedFolders: [], errors: [] };
      },
    }),
  );
  const select = screen.getByRole('combobox');
  await act(async () => fireEvent.change(select, { target: { value: 'free-kvm1' } }));
  await act(async () => fireEvent.change(select, { target: { value: 'free-kvm2' } }));
  expect(screen.getByDisplayValue('two')).toBeTruthy();
  await act(async () => answer());
  expect(screen.getByDisplayValue('two')).toBeTruthy();
  const reconnecting = { state: 'reconnecting' as const, since: 0 };
  await act(async () =>
    bridge.emit('host.connection', { hostId: 'free-kvm2', connection: reconnecting, lastHeardAt: null }),
  );
  expect((select as HTMLSelectElement).value).toBe('free-kvm2');
});
