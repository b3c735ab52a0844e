import { expect, it } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { flawAtSetUp, loginsFromSite } from './otherLogins.ts';

const store = { kind: 'machine', address: 'ssh://vault@far/srv/vault' } as const;
const isNew = { isNew: true, wasLocked: false };

/** The machine refuses n1, and n2 answers as given. */
function verdictWith(ofOther, card?: string) {
  const fake = new FakeHost('/nonexistent');
  fake.config = { ...fake.config, dispatch: { port: 22, hosts: { n1: [], n2: [] } } };
  fake.define(
    '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e',
    'nas',
    "<domain><mac address='52:54:00:AA:00:01'/></domain>",
  );
  for (const vm of fake.vms.values()) vm.state = 'running';
  const logins = async () => ({ tryAt: async () => ({ logins: [], card }) });
  const call = async () => (ofOther instanceof Error ? Promise.reject(ofOther) : ofOther);
  return loginsFromSite({ ...fake.host, logins, peers: { call } }, store);
}

it('a vault over SSH is locked if it refuses every host', async () => {
  const verdict = await verdictWith({ logins: [] }, '52:54:00:aa:00:02');
  expect(flawAtSetUp(verdict, isNew)).toBeUndefined();
  expect(verdict.refused).toContain('Root on n1, n2 has tried to log in there as vault and as root');
});

it('a vault over SSH is not locked if another host can log in there', async () => {
  const login = { user: 'root', key: '/root/.ssh/id_rsa', line: 'ssh-rsa AAAA' };
  expect(flawAtSetUp(await verdictWith({ logins: [login] }), isNew)).toMatch(
    /root on n2 can log in to far as root .*"ssh-rsa AAAA".* ~root\/.ssh\/authorized_keys/,
  );
});

it('a host that could not try neither locks a vault nor unlocks it', async () => {
  const failing = (kind) => new MinimeError({ kind, message: 'No answer.' });
  for (const answer of [
    failing('unreachable'),
    failing('unsupported'),
    { logins: [], untried: 'No route.' },
  ]) {
    const verdict = await verdictWith(answer);
    expect(verdict).toEqual({ isOfSite: false, untried: expect.stringContaining('n2 could not try') });
    expect(() => flawAtSetUp(verdict, isNew)).toThrow('It is not known');
    expect(flawAtSetUp(verdict, { isNew: false, wasLocked: true })).toBeUndefined();
  }
});

it('a new vault is no host and no VM of the site, and an existing one there still opens', async () => {
  for (const [verdict, what] of [
    [await verdictWith({ logins: [], isSelf: true }), 'far is the host n2'],
    [await verdictWith({ logins: [] }, '52:54:00:aa:00:01'), 'far is the VM nas on n1'],
  ]) {
    expect(() => flawAtSetUp(verdict, isNew)).toThrow('cannot be on a host or a VM');
    expect(flawAtSetUp(verdict, { isNew: false, wasLocked: false })).toContain(what);
  }
});
