import { act, fireEvent, screen } from '@testing-library/react';
import { type Policy, policySchema } from '../../contract/cluster/policy.ts';
import type { Snapshot } from '../../contract/console-api/consoleApi.ts';
import { selectClusters } from '../../health/site/clusters.ts';
import { PrioritiesScreen } from '../features/priorities/PrioritiesScreen.tsx';
import { useConsole } from '../store/ConsoleContext.tsx';
import { T0 } from './fixtures/hosts.ts';
import { forecastFor, policySection } from './fixtures/policy.ts';
import { NAMES } from './fixtures/scenarios.ts';
import { renderConsole } from './renderConsole.tsx';
import type { Handlers, ScriptedBridge } from './scriptedBridge.ts';

function Here() {
  const cluster = useConsole(selectClusters)[0];
  return cluster === undefined ? null : <PrioritiesScreen cluster={cluster} />;
}

export async function open(snapshot: Snapshot, handlers: Handlers = {}) {
  return await renderConsole(<Here />, snapshot, {
    'policy.forecast': ({ policy, failed }) => forecastFor(snapshot, policySchema.parse(policy), failed),
    'policy.set': ({ policy }) => ({ revision: policy.revision + 1 }),
    ...handlers,
  });
}

export const click = (name: string | RegExp) =>
  act(async () => fireEvent.click(screen.getByRole('button', { name })));
export const row = (name: string) => screen.getByRole('row', { name: new RegExp(`(^|\\s)${name}\\s`) });
export const press = (name: string, key: string, more: object = {}) =>
  act(async () => {
    row(name).focus();
    fireEvent.keyDown(row(name), { key, ...more });
  });
/** Names of VMs and tiers from top to bottom. */
export const order = () =>
  [...document.querySelectorAll('.mm-prio-lines > [role="row"]')].map(
    (line) => line.querySelector('.mm-prio-name, strong')?.textContent ?? '',
  );
export const tell = (bridge: ScriptedBridge, policy: Policy, editedBy = 'ben on desk-7') =>
  act(async () => {
    for (const hostId of NAMES) {
      const data = policySection(policy, { editedBy });
      bridge.emit('host.section', { hostId, section: 'policy', at: T0, data });
    }
  });
export const asked = (bridge: ScriptedBridge) =>
  bridge.calls.flatMap(({ name, input }) =>
    name === 'policy.forecast' ? [input as { policy: Policy; failed: string[] }] : [],
  );
