import type { EmbeddedFault, PackageFault } from '../../contract/console-api/embedded.ts';
import type { EmbeddedCluster } from '../embeddedCluster.ts';
import { offersBrokenQemu } from '../world/hostPackages.ts';

const titles: Record<PackageFault, (host: string) => string> = {
  'mirror-fails': (host) => `The package mirror of ${host} fails.`,
  'lock-held': (host) => `Another program holds the lock of the package manager on ${host}.`,
  question: (host) => `dpkg on ${host} has a question for the admin.`,
  'boot-full': (host) => `/boot on ${host} is full.`,
  'no-reboot': (host) => `${host} ignores the order to reboot.`,
  'never-returns': (host) => `${host} stays off after an update has rebooted it.`,
};

/** Lists the faults that an update of all hosts would meet. */
export function faultsOfPackages({ id, hosts }: EmbeddedCluster): EmbeddedFault[] {
  const all = [...hosts.values()];
  const faults = all.flatMap(({ name: host, packages }) =>
    packages.faults.map(
      (fault): EmbeddedFault => ({
        id: `${fault}-${host}`,
        title: titles[fault](host),
        host,
        undo: { kind: 'package-fault', host, fault, isThere: false },
      }),
    ),
  );
  const host = all.find(({ packages }) => offersBrokenQemu(packages))?.name;
  if (host === undefined) return faults;
  const undo = { kind: 'offer-updates', host, offer: 'mended-qemu' } as const;
  return [...faults, { id: `qemu-${id}`, title: 'The mirror offers a QEMU that starts no VM.', undo }];
}
