// @vitest-environment happy-dom

import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { deadDisk, startStates } from '../../testing/fixtures/replicas.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { StartFromReplica } from './StartFromReplica.tsx';

afterEach(cleanup);

const press = (name, role = 'button') => act(async () => fireEvent.click(screen.getByRole(role, { name })));

it('lists all states, and starts another one with its own loss after the first has failed', async () => {
  const answers = {
    'vm.states': () => startStates,
    'replica.start': ({ oldDisks, acceptedS }) => {
      if (oldDisks === undefined && acceptedS !== undefined)
        throw new MinimeError({ kind: 'conflict', message: 'The replica cannot start.' });
      return { lossS: oldDisks === undefined ? 42 : 200_000 };
    },
  };
  const buttons = <StartFromReplica clusterId={CLUSTER_ID} clusterKey={CLUSTER_ID} uuids={['uuid-web-1']} />;
  const { bridge } = await act(() => renderConsole(buttons, deadDisk(), answers));
  await press('Start web-1 from its replica…');
  expect(await screen.findAllByRole('radio')).toHaveLength(3);
  screen.getByText(/^Off-site could not be read/);
  await press('Accept the loss and start');
  await screen.findByText(/The replica cannot start/);
  await press('Old disks on kvm3', 'radio');
  await press('Accept the loss and start');
  expect(bridge.calls.at(-1).input).toMatchObject({ node: 'kvm3', oldDisks: 'a1', acceptedS: 200_000 });
});
