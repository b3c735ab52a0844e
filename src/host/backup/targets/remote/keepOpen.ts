import type { Repository } from '../repository/repository.ts';

/** Opens a repository, and calls `onBroken` when the connection to it ends. */
type Connect<P> = (place: P, onBroken: () => void) => Promise<Repository>;

/**
 * Keeps one connection open per place. After it breaks, the next call opens a new one. `keyOf`: returns the
 * same text for the same place.
 */
export function keepOpen<P>(
  connect: Connect<P>,
  keyOf: (place: P) => string,
): (place: P) => Promise<Repository> {
  const open = new Map<string, Promise<Repository>>();
  return (place) => {
    const key = keyOf(place);
    const known = open.get(key);
    if (known !== undefined) return known;
    const forget = (): void => void open.delete(key);
    const opening = connect(place, forget);
    open.set(key, opening);
    opening.catch(forget);
    return opening;
  };
}
