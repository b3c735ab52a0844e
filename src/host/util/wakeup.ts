/** Wakes a loop. If nothing is waiting, the next `wait` returns at once. Several rings count as one. */
export class Wakeup {
  #rung = false;
  #wake: () => void = () => undefined;

  wait(): Promise<void> {
    if (this.#rung) {
      this.#rung = false;
      return Promise.resolve();
    }
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  ring(): void {
    this.#rung = true;
    this.#wake();
  }
}
