import { describe, expect, it } from 'vitest';
import { debian } from './debian.ts';

describe('apt', () => {
  it('reads which packages are installed and which are available', () => {
    const policy = `corosync:
  Installed: 3.1.7-1+deb12u2
  Candidate: 3.1.7-1+deb12u2
  Version table:
 *** 3.1.7-1+deb12u2 500
crmsh:
  Installed: (none)
  Candidate: 4.4.1-1
fence-agents-base:
  Installed: (none)
  Candidate: (none)
`;
    const names = ['corosync', 'crmsh', 'fence-agents-base'];
    expect(debian.installed(names).parse(policy)).toEqual(['corosync']);
    expect(Object.fromEntries(debian.offered(names).parse(policy) ?? [])).toEqual({
      corosync: '3.1.7-1+deb12u2',
      crmsh: '4.4.1-1',
    });
  });

  it('distinguishes new packages from upgraded ones', () => {
    const output = `Inst libc6 [2.36-9] (2.36-10 Debian [amd64])
Inst corosync (3.1.7-1 localhost [amd64])
Inst libfoo:i386 (1 localhost [i386])
Conf corosync (3.1.7-1 localhost [amd64])
`;
    expect(debian.simulate(['corosync']).parse(output)).toEqual(['corosync', 'libfoo']);
  });

  it('lists what else a purge would remove', () => {
    expect(debian.dependants(['a']).parse('Remv b [1]\nPurg a [2]\n')).toEqual(['b']);
  });

  it('detects what an interruption left incomplete', () => {
    const cutOff = (stdout: string) => debian.repair?.query.parse(stdout);
    const whole = 'ok installed libc6:amd64\nok config-files old\n';
    expect(cutOff(`${whole}lock\ntmp.i\n`)).toBeNull();
    expect(cutOff(`${whole}0012\n`)).toEqual({ unpackAgain: [] });
    expect(cutOff(`${whole}ok half-configured sbd\n`)).toEqual({ unpackAgain: [] });
    expect(
      cutOff(
        `${whole}reinstreq unpacked liblrmd28:amd64\nok triggers-awaited a\nreinstreq half-installed b\n`,
      ),
    ).toEqual({ unpackAgain: ['liblrmd28:amd64', 'b'] });
  });

  it('removes nothing to repair that', () => {
    expect(debian.repair?.complete).toContain('--no-remove');
    expect(debian.repair?.unpackAgain(['a']).slice(-4)).toEqual(['--reinstall', '--no-remove', '--', 'a']);
  });

  it('finds the package that failed and the output of its script', () => {
    const output = `debconf: delaying package configuration, since apt-utils is not installed
groupadd: cannot lock /etc/group; try again later.
dpkg: error processing package sbd (--configure):
 installed sbd package post-installation script subprocess returned error exit status 10
Errors were encountered while processing:
 sbd
E: Sub-process /usr/bin/dpkg returned an error code (1)
`;
    expect(debian.reason(output)).toBe(
      'sbd: installed sbd package post-installation script subprocess returned error exit status 10; groupadd: cannot lock /etc/group; try again later.',
    );
    expect(debian.reason('W: old\nE: Unable to fetch some archives\n')).toBe('Unable to fetch some archives');
    expect(debian.reason('W: old\n')).toBeUndefined();
  });

  it('never mistakes a package name for an option', () => {
    for (const argv of [debian.install(['-x']), debian.purge(['-x']), debian.download(['-x'])]) {
      expect(argv.indexOf('--')).toBe(argv.indexOf('-x') - 1);
    }
  });
});
