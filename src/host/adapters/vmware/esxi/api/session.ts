import { settle } from '../../../../../util/time.ts';
import { child, type XmlElement } from '../../../../../util/xml.ts';
import { closed, failure, garbled } from '../../wire/failures.ts';
import { type Endpoint, Https } from './https.ts';
import type { LoginGuard } from './loginGuard.ts';
import { envelope, field, isFault, type Ref, refOf, resultOf, valueOf } from './soap.ts';

export const serviceInstance: Ref = { type: 'ServiceInstance', id: 'ServiceInstance' };
const logoutMs = 3000;

/** One login. Views, filters and pages of results exist only within it. */
export interface Session {
  readonly service: string;
  /** The `ServiceContent`: what the host is, and the objects that manage it. */
  readonly content: XmlElement;
  call(method: string, on: Ref, ...given: XmlElement[]): Promise<XmlElement | undefined>;
}

export const managerOf = ({ content }: Session, name: string): Ref => refOf(child(content, name));

export interface ApiOptions {
  endpoint: Endpoint;
  account: { user: string; password: string };
  guard: LoginGuard;
  /** For one call. */
  timeoutMs: number;
}

/** The API of one host. Logs in when it is used. */
export class Api {
  readonly #options: ApiOptions;
  readonly #https: Https;
  #session: Promise<Session> | undefined;
  #isClosed = false;

  constructor(options: ApiOptions) {
    this.#options = options;
    this.#https = new Https(options.endpoint);
  }

  /** If the login has lapsed, `work` runs once more with a new one. */
  async use<T>(work: (session: Session) => Promise<T>): Promise<T> {
    const first = this.#current();
    const session = await first;
    try {
      return await work(session);
    } catch (error) {
      if (!isFault(error, 'NotAuthenticated')) throw error;
      if (this.#session === first) this.#session = undefined;
      return await work(await this.#current());
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const logout = this.#session?.then((session) =>
      session.call('Logout', managerOf(session, 'sessionManager')),
    );
    this.#session = undefined;
    if (logout !== undefined) await settle(logout, logoutMs);
    this.#https.close();
  }

  #current(): Promise<Session> {
    if (this.#isClosed) return Promise.reject(closed(this.#options.endpoint.service));
    this.#session ??= this.#logIn().catch((error: unknown) => {
      this.#session = undefined;
      throw error;
    });
    return this.#session;
  }

  async #logIn(): Promise<Session> {
    const { endpoint, account, guard, timeoutMs } = this.#options;
    const { service } = endpoint;
    let cookie: string | undefined;
    const call: Session['call'] = async (method, on, ...given) => {
      const mayRepeat = method !== 'Login';
      const answer = await this.#https.post(envelope(method, on, given), { cookie, timeoutMs, mayRepeat });
      cookie = answer.cookie ?? cookie;
      return resultOf(service, method, answer, account.password);
    };
    const content = await call('RetrieveServiceContent', serviceInstance);
    if (content === undefined || child(content, 'sessionManager') === undefined)
      throw garbled(service, 'It does not say where to log in.');
    if (valueOf(content, 'about', 'apiType') === 'VirtualCenter')
      throw failure('unsupported', `${service} is that of a vCenter.`, 'Add its ESXi hosts themselves.');
    const session = { service, content, call };
    const given = [
      field('userName', account.user),
      field('password', account.password),
      field('locale', 'en_US'),
    ];
    await guard.attempt(() => call('Login', managerOf(session, 'sessionManager'), ...given));
    return session;
  }
}
