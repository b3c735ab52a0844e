/** True if a `NumberField` in this form has a wrong text, so that the form must not be sent or hidden. That field gets the focus. */
export function focusWrongNumber(form: Element): boolean {
  const field = form.querySelector<HTMLElement>('[data-wrong-number]');
  field?.focus();
  return field !== null;
}
