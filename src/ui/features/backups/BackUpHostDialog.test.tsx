// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import type { Finding } from '../../../contract/finding.ts';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { operation } from '../../testing/fixtures/deployment.ts';
import { bare } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { BackUpHostDialog } from './BackUpHostDialog.tsx';

afterEach(cleanup);

it('installs only after it has shown what happens to Node.js, with progress and a way to cancel', async () => {
  const upgrade: Finding = { id: 'node-upgrade', severity: 'warning', title: 'Node.js will be upgraded' };
  const cancelled = vi.fn<(input: unknown) => Record<string, never>>(() => ({}));
  let [reviews, installations] = [0, 0];
  const host = { id: 'n1', name: 'n1' } as HostIdentity;
  await renderConsole(<BackUpHostDialog host={host} isRecovery={false} close={() => undefined} />, bare(), {
    'deploy.reviewAlone': () => {
      if (reviews++ === 0) throw new Error('The repository is down.');
      return { findings: [upgrade] };
    },
    'deploy.alone': (_input, bridge) => {
      installations++;
      const steps = [{ id: 'a', title: 'Install', state: 'running' as const, detail: '3 of 55 MiB' }];
      bridge.emit('operation.changed', operation({ id: 'run', state: 'running', steps }));
      return { operationId: 'run' };
    },
    'operations.cancel': cancelled,
  });
  const click = (name: string) => act(async () => fireEvent.click(screen.getByRole('button', { name })));
  await waitFor(() => expect(screen.queryByText('Checking what the host has')).toBeNull());
  fireEvent.change(screen.getByLabelText(/^Folder/), { target: { value: '/mnt/backups' } });
  await click('Back up this host');
  await screen.findByText(upgrade.title);
  expect(installations).toBe(0);
  await click('Back up this host');
  await screen.findByText('3 of 55 MiB');
  await click('Cancel the installation');
  expect(cancelled.mock.calls[0]?.[0]).toEqual({ operationId: 'run' });
});
