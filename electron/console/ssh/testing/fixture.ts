import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import type { HostAddress } from '../../../../src/contract/console-api/inventory.ts';
import type { HostConnection, HostConnectionOptions } from '../hostConnection.ts';
import { ScriptedAdmin, TestConsole } from './console.ts';
import { type SshdOptions, TestSshd } from './sshd.ts';
import { TestHome, TestUser } from './users.ts';

/** Part of a suite's title: why it may be skipped. */
export interface Fixture {
  readonly sshd: TestSshd;
  readonly user: TestUser;
  readonly home: TestHome;
  readonly console: TestConsole;
  /** The address of the test account. Its host key is already in known_hosts. */
  address(more?: Partial<HostAddress>): HostAddress;
  /** A connection to the account, made with a new key and without questions. */
  connected(options?: HostConnectionOptions): Promise<HostConnection>;
}

/**
 * An sshd, an account and a console for the tests of one `describe`. After the last test, checks that the log
 * contains no secret.
 */
export function useFixture(options: SshdOptions & { shell?: string } = {}): Fixture {
  const parts: { sshd?: TestSshd; user?: TestUser; home?: TestHome; console?: TestConsole } = {};
  let login: string | undefined;
  const get = <K extends keyof typeof parts>(key: K): NonNullable<(typeof parts)[K]> => {
    const part = parts[key];
    if (part === undefined) throw new Error(`${key} is not there yet`);
    return part;
  };
  const fixture: Fixture = {
    get sshd() {
      return get('sshd');
    },
    get user() {
      return get('user');
    },
    get home() {
      return get('home');
    },
    get console() {
      return get('console');
    },
    address: (more = {}) => ({
      address: '127.0.0.1',
      port: fixture.sshd.port,
      user: fixture.user.name,
      ...more,
    }),
    async connected(options = {}) {
      login ??= newLogin(fixture);
      const host = fixture.console.host(
        fixture.address({ identityFile: login }),
        new ScriptedAdmin(),
        options,
      );
      await host.connect();
      return host;
    },
  };

  beforeAll(async () => {
    parts.sshd = await TestSshd.start(options);
    parts.user = new TestUser(options.shell === undefined ? {} : { shell: options.shell });
    parts.home = new TestHome();
    parts.home.know('127.0.0.1', parts.sshd);
    parts.console = new TestConsole(parts.home);
  });
  afterEach(() => parts.console?.close());
  afterAll(async () => {
    const { console, user } = parts;
    await parts.sshd?.stop();
    user?.remove();
    parts.home?.remove();
    if (console === undefined || user === undefined) return;
    expect(console.log).not.toBe('');
    for (const secret of [user.password, ...console.secrets]) expect(console.log).not.toContain(secret);
  });
  return fixture;
}

/** Creates a key that may log in to the account. Returns the path of its file. */
function newLogin({ home, sshd, user }: Fixture): string {
  const key = home.newKey('login');
  sshd.authorize(user.name, [key.publicKey]);
  return key.file;
}
