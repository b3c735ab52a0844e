import { type ModalProps, Modal as SingleModal } from '@patternfly/react-core';
import { createElement, type ReactElement } from 'react';

const open: StackedModal[] = [];

/** May open above another. Those of PatternFly hide each other from screen readers, and Escape closes them all. */
class StackedModal extends SingleModal {
  override componentDidMount(): void {
    const { handleEscKeyClick } = this;
    this.handleEscKeyClick = (event) => (open.at(-1) === this ? handleEscKeyClick(event) : undefined);
    open.push(this);
    super.componentDidMount();
  }

  override componentDidUpdate(before: ModalProps): void {
    if (open.at(-1) === this) super.componentDidUpdate(before);
  }

  override componentWillUnmount(): void {
    super.componentWillUnmount();
    open.splice(open.indexOf(this), 1);
    open.at(-1)?.forceUpdate();
  }
}

interface Props extends Omit<ModalProps, 'ref'> {
  /** This adds the close button, so that every dialog has an element that can take the focus. */
  onClose: () => void;
  /** If this selector matches nothing, the close button takes the focus. */
  elementToFocus?: string;
}

/**
 * The focus trap throws if a selector matches nothing. That can happen to any selector, because the trap stays active
 * for a moment after React has removed the dialog. So the trap gets a function, which may find nothing. PatternFly
 * passes it on unchanged, although its type names no function.
 */
export function Modal({ elementToFocus, ...props }: Props): ReactElement {
  const find = (): Element | undefined =>
    elementToFocus === undefined ? undefined : (document.querySelector(elementToFocus) ?? undefined);
  return createElement(StackedModal, { ...props, elementToFocus: find as unknown as string });
}
