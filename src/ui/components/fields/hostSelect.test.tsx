// @vitest-environment happy-dom
import { cleanup, render, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { HostSelect } from './HostSelect.tsx';

afterEach(cleanup);

it('shows the selected host, also once it is no longer offered', () => {
  render(<HostSelect label="Host" value="kvm2" hosts={['kvm1', 'kvm3']} onChange={() => undefined} />);
  expect(screen.getByRole<HTMLSelectElement>('combobox').value).toBe('kvm2');
});
