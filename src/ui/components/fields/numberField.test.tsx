// @vitest-environment happy-dom
import { act, cleanup, fireEvent, render, renderHook, screen } from '@testing-library/react';
import { useState } from 'react';
import { afterEach, expect, it } from 'vitest';
import { FormDialog } from '../dialogs/FormDialog.tsx';
import { NumberField } from './NumberField.tsx';
import { useWholeNumber } from './useWholeNumber.ts';

afterEach(cleanup);

it.each(['730', '2.5', '0', '1,5', '1e2', '0x10', '-1', '1 0', '30 days'])(
  'keeps %s as it was typed, names the limits, and holds the dialog back',
  (typed) => {
    const sent: number[] = [];
    let current = 0;
    function Shown() {
      const [days, setDays] = useState(30);
      current = days;
      return (
        <FormDialog
          title="Keep"
          action="Save"
          submit={async () => sent.push(days) < 0}
          close={() => undefined}
        >
          <NumberField label="Days" value={days} min={1} max={366} onChange={setDays} />
        </FormDialog>
      );
    }
    render(<Shown />);
    const field = screen.getByLabelText<HTMLInputElement>('Days');
    for (let end = 1; end <= typed.length; end++)
      fireEvent.change(field, { target: { value: typed.slice(0, end) } });
    fireEvent.blur(field);
    fireEvent.submit(field.form);
    expect([field.value, current, sent]).toEqual([typed, 30, []]);
    expect(screen.getByText(/1 to 366/)).toBeDefined();
    fireEvent.change(field, { target: { value: '366' } });
    fireEvent.submit(field.form);
    expect(sent).toEqual([366]);
  },
);

/** Shows a field with the value 5. `change` gives it other properties, as its form may. */
function show(props = {}) {
  let value;
  function Shown(more) {
    const [own, setOwn] = useState(5);
    value = more.value ?? own;
    return <NumberField label="Limit" value={own} min={0} max={10} onChange={setOwn} {...props} {...more} />;
  }
  const { rerender } = render(<Shown />);
  const field = screen.getByLabelText<HTMLInputElement>('Limit');
  return {
    field,
    type: (text) => {
      fireEvent.change(field, { target: { value: text } });
      fireEvent.blur(field);
    },
    change: (more) => rerender(<Shown {...more} />),
    state: () => [field.value, value, field.getAttribute('aria-invalid') === 'true' ? 'wrong' : 'right'],
  };
}

it.each(['', ' '])('does not take "%s" for 0, which often means no limit', (typed) => {
  const { type, state } = show();
  type(typed);
  expect(state()).toEqual([typed, 5, 'wrong']);
});

it('takes a pasted number with blanks around it, and steps by keys and buttons', () => {
  const { field, type, state } = show();
  type(' 9 ');
  fireEvent.keyDown(field, { key: 'ArrowUp' });
  expect(state()).toEqual(['10', 10, 'right']);
  fireEvent.click(screen.getByLabelText('Limit: less'));
  expect(state()).toEqual(['9', 9, 'right']);
});

it.each([
  ['1.25', 1.25, 'right'],
  ['1.255', 5, 'wrong'],
  ['1,5', 5, 'wrong'],
])('with decimals, %s gives %d and is %s', (typed, ...expected) => {
  const { type, state } = show({ hasDecimals: true });
  type(typed);
  expect(state()).toEqual([typed, ...expected]);
});

it('judges its text again when the limits change', () => {
  const { type, change, state } = show();
  change({ max: 3 });
  expect(state()).toEqual(['5', 5, 'wrong']);
  type('7');
  change({ max: 8 });
  expect(state()).toEqual(['7', 7, 'right']);
});

it('gives up a wrong text for a value from elsewhere', () => {
  const { type, change, state } = show();
  type('70');
  change({ value: 2 });
  change({ value: 5 });
  expect(state()).toEqual(['5', 5, 'right']);
});

it.each([
  [false, 'Enter a whole number from 1 to 60.'],
  [true, undefined],
])('a number in a text field that may be empty (%s) says %s once it is', (mayBeEmpty, problem) => {
  const { result } = renderHook(() => useWholeNumber(30, 1, 60, { mayBeEmpty }));
  act(() => result.current.field.onChange(''));
  expect(result.current).toMatchObject({ number: undefined, field: { problem } });
});
