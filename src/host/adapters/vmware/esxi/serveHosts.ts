import { toErrorInfo } from '../../../../contract/errors.ts';
import type { VmwareState } from '../../../../contract/vmware/vmwareState.ts';
import { settle } from '../../../../util/time.ts';
import { ChildRunner } from '../../linux/runner/childRunner.ts';
import { callOn } from '../wire/forwarding.ts';
import type { FromHosts, Request, ToHosts } from './calls.ts';
import { type Esxi, esxiHost } from './esxiHost.ts';

const aliveMs = 5000;
const logoutMs = 4000;

/** Carries out the calls of the parent process, and ends with it. */
export function serveHosts(): void {
  const runner = new ChildRunner();
  const hosts = new Map<number, { host: Esxi; sent?: VmwareState }>();
  const clones = new Map<number, AbortController>();
  // If the parent is gone, `disconnect` follows.
  const send = (message: FromHosts): void => void process.send?.(message, () => undefined);

  async function answer({ id, handle, address, login, folder, call, given }: Request): Promise<void> {
    const opened = hosts.get(handle) ?? { host: esxiHost(address, login, { runner, folder }) };
    if (call === 'close') hosts.delete(handle);
    else hosts.set(handle, opened);
    if (call === 'state') {
      const state = await opened.host.state();
      send({ id, value: state === opened.sent ? undefined : state });
      opened.sent = state;
      return;
    }
    const clone = new AbortController();
    if (call === 'cloneDisk') {
      clones.set(id, clone);
      given.push({ signal: clone.signal, onShare: (share: number) => send({ id, share }) });
    }
    send({ id, value: await callOn(opened.host, call, given).finally(() => clones.delete(id)) });
  }

  process.on('message', (message: ToHosts) => {
    if ('cancel' in message) clones.get(message.cancel)?.abort();
    else answer(message).catch((error: unknown) => send({ id: message.id, error: toErrorInfo(error) }));
  });
  const end = (): void => {
    const logouts = Promise.all([...hosts.values()].map(({ host }) => host.close()));
    void settle(logouts, logoutMs).then(() => process.exit(0));
  };
  process.once('disconnect', end);
  if (!process.connected) end();
  setInterval(() => send('alive'), aliveMs);
}
