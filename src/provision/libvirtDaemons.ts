/**
 * libvirt is one daemon, libvirtd, or one for each driver, as in the RHEL family and on SUSE. Advice must fit both: starting
 * libvirtd on a host that uses the modular daemons stops those.
 */

export const libvirtLog = "journalctl --unit=libvirtd --unit='virt*d'";

export const libvirtControl = (verb: string): string =>
  `systemctl ${verb} virtqemud (or libvirtd, if the host uses that)`;

/** What virtqemud says if the daemon of another driver is off. It still answers for VMs. The group is that daemon. */
export const driverOff =
  /Failed to connect socket to '[^']*\/(virt(?:network|storage|nodedev|secret|nwfilter|interface)d)-sock/;

export const startDriver = (daemon: string): string => `systemctl enable --now ${daemon}.socket`;
