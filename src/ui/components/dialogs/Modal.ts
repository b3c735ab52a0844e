import { type ModalProps, Modal as SingleModal } from '@patternfly/react-core';

const open: Modal[] = [];

/** May open above another. Those of PatternFly hide each other from screen readers, and Escape closes them all. */
export class Modal extends SingleModal {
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
