/**
 * Packages that an embedded host can install, with the versions of Debian 12. They consist only of names:
 * their own, and those of their tools and units.
 */
export const available: Record<
  string,
  { version: string; tools: readonly string[]; units: readonly string[] }
> = {
  corosync: {
    version: '3.1.7-1',
    tools: ['corosync-cmapctl', 'corosync-cfgtool'],
    units: ['corosync.service'],
  },
  pacemaker: { version: '2.1.5-1', tools: [], units: ['pacemaker.service'] },
  'pacemaker-cli-utils': {
    version: '2.1.5-1',
    tools: ['crm_attribute', 'crm_mon', 'crm_resource', 'crm_verify', 'cibadmin'],
    units: [],
  },
  sbd: { version: '1.5.1-1', tools: ['sbd'], units: ['sbd.service'] },
  'fence-agents': { version: '4.12.1-1', tools: [], units: [] },
  'resource-agents': { version: '1:4.12.0-2', tools: [], units: [] },
  psmisc: { version: '23.6-1', tools: ['fuser'], units: [] },
  xfsprogs: { version: '6.1.0-1', tools: ['mkfs.xfs'], units: [] },
  'qemu-utils': { version: '1:7.2+dfsg-7', tools: ['qemu-img', 'qemu-nbd'], units: [] },
  perl: { version: '5.36.0-7', tools: [], units: [] },
  'iputils-ping': { version: '3:20221126-1', tools: [], units: [] },
  nodejs: { version: '18.19.0', tools: [], units: [] },
  'openssh-server': { version: '1:9.2p1-2', tools: ['ssh-keygen'], units: ['ssh.service'] },
};

export const installedFromTheStart = ['openssh-server', 'perl', 'iputils-ping'];

/** The package that contains this tool. Undefined if the tool needs no package, or does not exist. */
export function packageOf(tool: string): string | undefined {
  return Object.entries(available).find(([, { tools }]) => tools.includes(tool))?.[0];
}
