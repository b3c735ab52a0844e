// @vitest-environment happy-dom
import { cleanup, fireEvent, render, screen } from '@testing-library/react';
import { useState } from 'react';
import { afterEach, expect, it } from 'vitest';
import { AccessFields } from './AccessFields.tsx';
import { KeepingFields } from './VaultFields.tsx';
import { noAccess } from './vaultForm.ts';

afterEach(cleanup);

const atFirst = { days: 30, months: 1, uploadMbit: 50 };

function showKeeping() {
  let now;
  function Shown() {
    const [form, setForm] = useState(atFirst);
    now = form;
    return <KeepingFields form={form} problems={{}} change={(part) => setForm({ ...form, ...part })} />;
  }
  render(<Shown />);
  return () => now;
}

it.each([
  [0, '730', '1 to 366'],
  [0, '400', '1 to 366'],
  [1, '120', '0 to 84'],
  [2, '2.5', '0 to 100000'],
])('field %i of a vault keeps %s, and names its limits', (index, typed, limits) => {
  const form = showKeeping();
  const field = document.querySelectorAll('input')[index];
  for (let end = 1; end <= typed.length; end++)
    fireEvent.change(field, { target: { value: typed.slice(0, end) } });
  fireEvent.blur(field);
  expect([field.value, form()]).toEqual([typed, atFirst]);
  screen.getByText(`Enter a whole number from ${limits}.`);
});

it('does not count a click on the label of a number as one on the button for less', () => {
  const form = showKeeping();
  for (const label of document.querySelectorAll('label')) fireEvent.click(label);
  expect(form()).toEqual(atFirst);
});

it('shows a wrong proxy, and stays open while the admin corrects it', () => {
  const fields = (problems) => (
    <AccessFields form={noAccess} problems={problems} change={() => undefined} advice="" isKnown={false} />
  );
  const { rerender } = render(fields({}));
  const isFolded = () => screen.getByLabelText('Proxy').closest('[hidden]') !== null;
  expect(isFolded()).toBe(true);
  rerender(fields({ proxy: 'Enter an address.' }));
  rerender(fields({}));
  expect(isFolded()).toBe(false);
});
