import { HelperText, HelperTextItem, NumberInput } from '@patternfly/react-core';
import { useId, useState } from 'react';
import { texts } from '../texts.ts';

interface NumberFieldProps {
  label: string;
  value: number;
  min: number;
  max: number;
  unit?: string;
  isDisabled?: boolean;
  onChange: (value: number) => void;
}

/**
 * An integer between limits. Any other text stays as it was typed, with the limits below it. The value is then the one from
 * before the typing, since 73 is not what someone means who types 730.
 */
export function NumberField({
  label,
  value,
  min,
  max,
  unit,
  isDisabled = false,
  onChange,
}: NumberFieldProps) {
  const problemId = useId();
  const [typing, setTyping] = useState<{ text: string; before: number } | null>(null);
  const isValid = (text: string): boolean => /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max;
  // A value from elsewhere, as after an undo, replaces a wrong text.
  const typed = typing !== null && (isValid(typing.text) || typing.before === value) ? typing : null;
  const isWrong = typed !== null && !isValid(typed.text) && !isDisabled;
  const take = (text: string) => {
    const before = typed?.before ?? value;
    setTyping({ text, before });
    if (isValid(text)) onChange(Number(text));
    else if (value !== before) onChange(before);
  };
  const step = (by: number) => {
    setTyping(null);
    onChange(Math.min(max, Math.max(min, value + by)));
  };
  return (
    <div>
      <NumberInput
        value={(typed?.text ?? value) as number}
        min={min}
        max={max}
        isDisabled={isDisabled}
        inputAriaLabel={label}
        minusBtnAriaLabel={texts.less(label)}
        plusBtnAriaLabel={texts.more(label)}
        widthChars={5}
        // PatternFly takes a text for zero.
        minusBtnProps={{ isDisabled: isDisabled || value <= min }}
        plusBtnProps={{ isDisabled: isDisabled || value >= max }}
        {...(unit === undefined ? {} : { unit })}
        {...(isWrong && {
          validated: 'error',
          inputProps: { 'aria-describedby': problemId, 'data-wrong-number': true },
        })}
        onMinus={() => step(-1)}
        onPlus={() => step(1)}
        onChange={(event) => take(event.currentTarget.value)}
        onBlur={() => setTyping(isWrong ? typed : null)}
      />
      {isWrong ? (
        <HelperText id={problemId} className="mm-number-problem">
          <HelperTextItem variant="error">{texts.wholeNumber(min, max)}</HelperTextItem>
        </HelperText>
      ) : null}
    </div>
  );
}
