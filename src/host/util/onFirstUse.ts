/**
 * Stands in for the object that `make` returns, which is made when a property is first read. From then on it inherits
 * from that object, and is as quick. So it cannot be spread, and the object must have no private fields.
 */
export function onFirstUse<T extends object>(make: () => T): T {
  const made = (): T => {
    const real = make();
    Object.setPrototypeOf(standIn, real);
    return real;
  };
  const standIn = Object.create(
    new Proxy({}, { get: (_none, key) => Reflect.get(made(), key), has: (_none, key) => key in made() }),
  ) as T;
  return standIn;
}
