// @vitest-environment happy-dom
import { cleanup, fireEvent, render, screen } from '@testing-library/react';
import { useState } from 'react';
import { afterEach, expect, it } from 'vitest';
import { FormDialog } from '../dialogs/FormDialog.tsx';
import { NumberField } from './NumberField.tsx';

afterEach(cleanup);

it.each(['730', '2.5', '0'])(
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
