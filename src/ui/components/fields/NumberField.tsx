import {
  Button,
  HelperText,
  HelperTextItem,
  InputGroup,
  InputGroupItem,
  TextInput,
} from '@patternfly/react-core';
import { RhUiAddIcon, RhUiMinusIcon } from '@patternfly/react-icons';
import { type KeyboardEvent, useEffect, useEffectEvent, useId, useState } from 'react';
import { texts } from '../texts.ts';
import { decimalIn, wholeNumberIn } from './typedNumber.ts';

interface NumberFieldProps {
  /** A `<label>` around this field must name it by this ID, or a click on it would press the button for less. */
  id?: string;
  label: string;
  value: number;
  min: number;
  max: number;
  unit?: string;
  hasDecimals?: boolean;
  /** False beside a slider, which does the work of the buttons for less and more. */
  hasButtons?: boolean;
  isDisabled?: boolean;
  onChange: (value: number) => void;
}

/**
 * A number between limits. Any other text stays as it was typed, with the limits below it, and
 * `focusWrongNumber` keeps its form from being sent.
 *
 * It is a text field, because the browser's number field drops the comma of "1,5", and PatternFly's turns an
 * empty text into 0.
 */
export function NumberField(props: NumberFieldProps) {
  const { label, value, min, max, unit, hasDecimals = false, hasButtons = true, isDisabled = false } = props;
  const problemId = useId();
  const { text, isWrong, type, leave, step } = useTypedNumber(props);
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== 'ArrowUp' && event.key !== 'ArrowDown') return;
    event.preventDefault();
    step(event.key === 'ArrowUp' ? 1 : -1);
  };
  const button = (by: 1 | -1) =>
    hasButtons && (
      <InputGroupItem>
        <Button
          variant="control"
          aria-label={by > 0 ? texts.more(label) : texts.less(label)}
          icon={by > 0 ? <RhUiAddIcon /> : <RhUiMinusIcon />}
          isDisabled={isDisabled || (by > 0 ? value >= max : value <= min)}
          onClick={() => step(by)}
        />
      </InputGroupItem>
    );
  return (
    <div className="mm-number">
      <div className="mm-number-line">
        <InputGroup>
          {button(-1)}
          <InputGroupItem>
            <TextInput
              {...(props.id !== undefined && { id: props.id })}
              role="spinbutton"
              inputMode={hasDecimals ? 'decimal' : 'numeric'}
              autoComplete="off"
              aria-label={label}
              aria-valuemin={min}
              aria-valuemax={max}
              aria-valuenow={value}
              aria-valuetext={text}
              value={text}
              isDisabled={isDisabled}
              validated={isWrong ? 'error' : 'default'}
              {...(isWrong && { 'aria-describedby': problemId, 'data-wrong-number': true })}
              onChange={(_event, typed) => type(typed)}
              onKeyDown={onKeyDown}
              onBlur={leave}
            />
          </InputGroupItem>
          {button(1)}
        </InputGroup>
        {unit}
      </div>
      {isWrong ? (
        <HelperText id={problemId} className="mm-number-problem">
          <HelperTextItem variant="error">
            {hasDecimals ? texts.decimalNumber(min, max) : texts.wholeNumber(min, max)}
          </HelperTextItem>
        </HelperText>
      ) : null}
    </div>
  );
}

interface Typing {
  text: string;
  /** The value before the typing began. */
  before: number;
  /** The value while this text is shown. For a wrong text it is `before`: who types 730 does not mean 73. */
  meant: number;
}

function useTypedNumber({ value, min, max, hasDecimals, isDisabled, onChange }: NumberFieldProps) {
  const [typing, setTyping] = useState<Typing | null>(null);
  const read = hasDecimals === true ? decimalIn : wholeNumberIn;
  // Another value from elsewhere, as from a slider or an undo, replaces the text.
  if (typing !== null && typing.meant !== value)
    setTyping(read(typing.text) === value ? { ...typing, meant: value } : null);
  const fits = (number: number): boolean => number >= min && number <= max;
  const isWrong = isDisabled !== true && !fits(typing === null ? value : read(typing.text));
  const type = (text: string) => {
    const before = typing?.before ?? value;
    const meant = fits(read(text)) ? read(text) : before;
    setTyping({ text, before, meant });
    if (meant !== value) onChange(meant);
  };
  // Another field may change the limits, so that a wrong text becomes right.
  const readAgain = useEffectEvent(() => {
    const number = read(typing?.text ?? '');
    if (fits(number) && number !== value) onChange(number);
  });
  useEffect(() => readAgain(), [min, max]);
  return {
    text: typing?.text ?? String(value),
    isWrong,
    type,
    leave: () => setTyping(isWrong ? typing : null),
    step: (by: number) => {
      setTyping(null);
      onChange(Math.min(max, Math.max(min, Math.round((value + by) * 100) / 100)));
    },
  };
}
