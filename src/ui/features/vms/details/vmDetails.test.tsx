// @vitest-environment happy-dom

import { act, cleanup, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { selectInventory } from '../rows/inventory.ts';
import { VmDetails } from './VmDetails.tsx';

afterEach(cleanup);

function OfMail() {
  const row = useConsole(selectInventory).find(({ name }) => name === 'mail');
  return row === undefined ? null : <VmDetails row={row} />;
}

it('shows how much space is left where the disks are', async () => {
  await act(async () => renderConsole(<OfMail />, healthy()));
  expect(screen.getByText(/on shared storage, .+ free$/)).toBeTruthy();
});
