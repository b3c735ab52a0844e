/** Converts keys and pointer of a viewer to what libvirt and QEMU accept. Pure. */

/** Ctrl, Shift, Alt and logo keys, left and right, as QEMU key numbers. */
const modifiers: ReadonlySet<number> = new Set([0x1d, 0x9d, 0x2a, 0x36, 0x38, 0xb8, 0xdb, 0xdc]);

/**
 * libvirt presses keys together and releases them at once, so a modifier is held back and pressed together
 * with the next key.
 */
export class Keys {
  readonly #held = new Set<number>();
  /** A modifier that is held, but was not used with another key yet. */
  #alone: number | null = null;

  /** Returns the keys to press together now, if any. */
  change(key: number, isDown: boolean): number[] {
    if (!modifiers.has(key)) {
      if (!isDown) return [];
      this.#alone = null;
      return [...this.#held, key];
    }
    if (isDown) {
      if (!this.#held.has(key)) this.#alone = this.#held.size === 0 ? key : null;
      this.#held.add(key);
      return [];
    }
    this.#held.delete(key);
    const wasAlone = this.#alone === key;
    if (wasAlone) this.#alone = null;
    return wasAlone ? [key] : [];
  }
}

export interface Pointer {
  /** 0 to 1, from the left and the top. */
  x: number;
  y: number;
  /** One bit per pressed button. */
  buttons: number;
}

const buttonNames = ['left', 'middle', 'right', 'wheel-up', 'wheel-down'] as const;
const farthest = 0x7fff;

/** Events for QEMU's `input-send-event` that change the pointer from one state to the next. */
export function pointerEvents(before: Pointer, now: Pointer): object[] {
  const axis = (name: 'x' | 'y') => ({
    type: 'abs',
    data: { axis: name, value: Math.round(Math.min(1, Math.max(0, now[name])) * farthest) },
  });
  const buttons = buttonNames.flatMap((button, index) => {
    const [was, is] = [before.buttons, now.buttons].map((all) => ((all >> index) & 1) === 1);
    return was === is ? [] : [{ type: 'btn', data: { button, down: is === true } }];
  });
  return [axis('x'), axis('y'), ...buttons];
}
