import type { Host } from '../host.ts';

/** One value for each host of this process. Embedded hosts share a process, and callers pass altered copies of a `Host`. */
export function perHost<T>(make: (host: Host) => T): (host: Host) => T {
  const made = new WeakMap<Host['messenger'], T>();
  return (host) => {
    const value = made.get(host.messenger) ?? make(host);
    made.set(host.messenger, value);
    return value;
  };
}
