import { MinimeError } from '../../contract/errors.ts';
import type { VmwareAddress } from '../../contract/vmware/vmwareAddress.ts';
import { sleepOn } from '../time/worldClock.ts';
import type { Life } from '../world/life.ts';
import { type Esxi, type EsxiHost, refusal } from './model.ts';

/** The program on a Linux host that calls. */
export interface Caller {
  host: string;
  life: Life;
  /** False while its host is cut off from the network. */
  isConnected(): boolean;
}

/** `vim-cmd` runs over SSH, needs hostd, and is judged by the API. */
type Way = 'api' | 'ssh' | 'vim-cmd';

/** The ways from one program to one address, and all that can go wrong on them. */
export class Connection {
  readonly #esxi: Esxi;
  readonly #address: VmwareAddress;
  readonly caller: Caller;
  #host: EsxiHost | undefined;
  /** A refused password is never tried again. */
  isRefused = false;
  isClosed = false;
  /** The one that is trusted. */
  certificate: string | undefined;

  constructor(esxi: Esxi, address: VmwareAddress, caller: Caller) {
    this.#esxi = esxi;
    this.#address = address;
    this.caller = caller;
    this.certificate = address.certificate;
  }

  /** Undefined if nothing answers at the address. */
  get reached(): EsxiHost | undefined {
    this.#host ??= [...this.#esxi.hosts.values()].find(({ address }) => address === this.#address.address);
    const host = this.#host;
    const isThere = host?.power === 'on' && host.connected && !host.hiddenFrom.includes(this.caller.host);
    return isThere && this.caller.isConnected() ? host : undefined;
  }

  /** Never settles if the caller dies meanwhile. */
  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return this.caller.life.receive(sleepOn(this.#esxi.clock, ms, signal));
  }

  async read<T>(way: Way, work: (host: EsxiHost) => T, extraMs = 0): Promise<T> {
    const host = await this.#enter(way);
    if (way !== 'ssh' && host.hostdHangs) return await this.#timeOut(host, way);
    const { life } = host;
    await this.sleep(this.#takes(way) + extraMs);
    if (this.reached === undefined || host.life !== life) return await this.lose();
    return work(host);
  }

  /** Once it is sent, it takes place even if the caller dies or is cut off. */
  async change<T>(way: Way, work: (host: EsxiHost) => T, extraMs = 0): Promise<T> {
    const host = await this.#enter(way);
    const { life } = host;
    const sent = async (): Promise<{ result: T } | undefined> => {
      await sleepOn(this.#esxi.clock, this.#takes(way) + extraMs);
      return host.life === life ? { result: work(host) } : undefined;
    };
    if (way !== 'ssh' && host.hostdHangs) {
      if (this.#esxi.switches.lateChanges) host.late.push(() => void sent().catch(() => undefined));
      return await this.#timeOut(host, way);
    }
    const done = await this.caller.life.receive(sent());
    if (done === undefined || this.reached === undefined) return await this.lose();
    if (host.lostAnswers === 0) return done.result;
    host.lostAnswers--;
    return await this.#timeOut(host, way);
  }

  async lose(): Promise<never> {
    const { name } = this.#address;
    await this.sleep(this.#esxi.timing.connectMs);
    throw new MinimeError({ kind: 'unreachable', message: `${name} does not answer.`, host: name });
  }

  #takes(way: Way): number {
    const { apiMs, sshMs, vimCmdMs } = this.#esxi.timing;
    return way === 'api' ? apiMs : way === 'ssh' ? sshMs : vimCmdMs;
  }

  async #timeOut(host: EsxiHost, way: Way): Promise<never> {
    const { apiLimitMs, vimCmdLimitMs } = this.#esxi.timing;
    await this.sleep(way === 'api' ? apiLimitMs : vimCmdLimitMs);
    throw refusal(host, 'timeout', `${host.name} does not answer in time.`);
  }

  async #enter(way: Way): Promise<EsxiHost> {
    if (this.isClosed)
      throw new MinimeError({ kind: 'cancelled', message: `${this.#address.name} is no longer in use.` });
    const host = this.caller.life.over ? undefined : this.reached;
    if (host === undefined) return await this.lose();
    const error =
      (way === 'api' ? undefined : this.#sshError(host)) ??
      (way === 'ssh' ? undefined : this.#apiError(host));
    if (error === undefined) return host;
    await this.sleep(this.#esxi.timing.sshMs);
    throw error;
  }

  #sshError(host: EsxiHost): MinimeError | undefined {
    if (!host.sshOn) return refusal(host, 'unreachable', `${host.name} refuses SSH connections.`);
    if (host.hostKey !== this.#address.hostKey)
      return refusal(host, 'host-key-changed', `The SSH host key of ${host.name} has changed.`);
    return host.hasKey ? undefined : refusal(host, 'auth-failed', `${host.name} refuses the cluster's key.`);
  }

  #apiError(host: EsxiHost): MinimeError | undefined {
    if (this.certificate === undefined) return refusal(host, 'auth-failed', `${host.name} is not set up.`);
    if (host.hostdHangs) return undefined;
    if (host.certificate !== this.certificate)
      return refusal(host, 'host-key-changed', `The certificate of ${host.name} is not the known one.`);
    this.isRefused ||= !host.hasAccount;
    return this.isRefused ? refusal(host, 'auth-failed', `${host.name} refuses the password.`) : undefined;
  }
}
