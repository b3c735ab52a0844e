// @vitest-environment happy-dom
import { act, cleanup, screen, within } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { selectVmRows } from '../../../../health/site/vms.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { VmNeeds } from './VmNeeds.tsx';

afterEach(cleanup);

function OfWeb() {
  const row = useConsole(selectVmRows).find(({ name }) => name === 'web-1');
  return row === undefined ? null : <VmNeeds clusterId={CLUSTER_ID} row={row} />;
}

it('names the hosts that lack something', async () => {
  const onHosts = { kvm1: true, kvm3: false };
  const { bridge } = await act(
    async () =>
      await renderConsole(<OfWeb />, healthy(), {
        'vm.needs': () => ({ needs: [{ kind: 'network', what: 'bridge vmbr7', onHosts }] }),
      }),
  );
  const row = within(screen.getByRole('row', { name: /bridge vmbr7/ }));
  expect(row.getByText('on kvm1, not on kvm3')).toBeTruthy();
  expect(bridge.calls).toContainEqual({
    name: 'vm.needs',
    input: { clusterId: CLUSTER_ID, node: 'kvm2', uuid: 'uuid-web-1' },
  });
});
