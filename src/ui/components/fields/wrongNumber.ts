/** True if a `NumberField` of this form has a wrong text, so that the form must not be sent. That field gets the focus. */
export function focusWrongNumber(form: Element): boolean {
  const field = form.querySelector<HTMLElement>('[data-wrong-number]');
  field?.focus();
  return field !== null;
}
