import { z } from 'zod';
import type { PackageUpdate } from '../../contract/cluster/update.ts';
import { type PackageFault, packageFaults, type UpdateOffer } from '../../contract/console-api/embedded.ts';

export const qemuPackage = 'qemu-system-x86';
export const kernelPackage = 'linux-image-amd64';

/** These are the versions of Debian 12. Each update adds one to the revision behind them. */
const versions: Record<string, string> = {
  corosync: '3.1.7-1',
  'libvirt-daemon': '9.0.0-4',
  [kernelPackage]: '6.1.123-1',
  openssl: '3.0.15-1',
  [qemuPackage]: '1:7.2+dfsg-7',
};

const offers: Record<UpdateOffer, readonly string[]> = {
  'with-kernel': Object.keys(versions),
  'without-kernel': ['corosync', 'libvirt-daemon', 'openssl'],
  'broken-qemu': [qemuPackage],
  'mended-qemu': [qemuPackage],
};

/** By the name of the package. A package that is absent has the revision 0. */
const revisions = z.record(z.string(), z.number().int());

/** What a host has installed, and what its mirror offers. It outlasts a boot. */
export const hostPackagesSchema = z.object({
  onMirror: revisions,
  /** What the mirror offered when the host fetched its lists last. */
  listed: revisions,
  installed: revisions,
  /** The revisions of QEMU that start no VM. */
  brokenQemus: z.array(z.number().int()),
  /** True from the beginning of an installation until one has succeeded. */
  isUnfinished: z.boolean(),
  /** The boot in which a kernel was installed. */
  rebootDueIn: z.string().optional(),
  faults: z.array(z.enum(packageFaults)),
});
export type HostPackages = z.infer<typeof hostPackagesSchema>;

export const freshPackages = (): HostPackages => ({
  onMirror: {},
  listed: {},
  installed: {},
  brokenQemus: [],
  isUnfinished: false,
  faults: [],
});

export function publish(packages: HostPackages, offer: UpdateOffer): void {
  const { onMirror, brokenQemus } = packages;
  for (const name of offers[offer]) onMirror[name] = (onMirror[name] ?? 0) + 1;
  if (offer === 'broken-qemu') brokenQemus.push(onMirror[qemuPackage] ?? 0);
}

export function setFault(packages: HostPackages, fault: PackageFault, isThere: boolean): void {
  packages.faults = [...packages.faults.filter((each) => each !== fault), ...(isThere ? [fault] : [])];
}

const versionOf = (name: string, revision = 0): string =>
  `${versions[name]}${revision === 0 ? '' : `+deb12u${revision}`}`;

export const updatesOf = ({ listed, installed }: HostPackages): PackageUpdate[] =>
  Object.keys(versions)
    .filter((name) => (listed[name] ?? 0) > (installed[name] ?? 0))
    .map((name) => ({
      name,
      from: versionOf(name, installed[name]),
      to: versionOf(name, listed[name]),
      ...((name === 'openssl' || name === kernelPackage) && { security: true }),
    }));

export const offersBrokenQemu = ({ onMirror, brokenQemus }: HostPackages): boolean =>
  brokenQemus.includes(onMirror[qemuPackage] ?? 0);

/** What libvirt reports for each new process of a broken QEMU. Those that run already are not affected. */
export const qemuProblem = ({ installed, brokenQemus }: HostPackages): string | undefined =>
  brokenQemus.includes(installed[qemuPackage] ?? 0)
    ? 'internal error: process exited while connecting to monitor: qemu-system-x86_64: symbol lookup error'
    : undefined;
