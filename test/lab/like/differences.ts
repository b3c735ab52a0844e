import type { Like } from '../names.ts';

/** A difference from Debian, a shell command on a new host, and what it prints if the host has that difference. */
type Difference = readonly [what: string, command: string, prints: RegExp];

const ufw: Difference = ['ufw', 'ufw status verbose', /^Status: active$.*deny \(incoming\)/ms];

const differences: Record<Like, readonly Difference[]> = {
  'ubuntu-22.04': [ufw, ['Node 12', 'dpkg-deb --field /srv/packages/nodejs_*.deb Version', /^12\./]],
  'ubuntu-26.04': [
    ufw,
    ['Rust coreutils', 'readlink /usr/bin/dd', /cargo/],
    ['sudo-rs', 'sudo --version 2>&1', /^sudo-rs/],
  ],
  'rhel-9': [
    ['firewalld', 'firewall-cmd --list-services', /^cockpit dhcpv6-client ssh$/m],
    ['an old Node', "dnf --quiet repoquery --queryformat '%{version}' nodejs", /^1[26]\.\S+\s*$/],
    ['virtqemud', 'virsh --quiet uri && systemctl is-active virtqemud', /^active$/m],
    ['no Perl', 'command -v perl || echo none', /^none/],
  ],
};

/**
 * Returns what a new host has that Debian has not. Throws if something is missing: on a kernel in which the firewall does not
 * start, a demo would pass and prove nothing.
 */
export async function confirmDifferences(
  like: Like,
  exec: (argv: readonly string[]) => Promise<string>,
): Promise<string[]> {
  for (const [what, command, prints] of differences[like]) {
    const output = await exec(['sh', '-c', command]);
    if (!prints.test(output))
      throw new Error(`A host like ${like} must have ${what}, but "${command}" prints: ${output}`);
  }
  return differences[like].map(([what]) => what);
}
