import type { TrialObstacle } from '../../../../../contract/vm/trial.ts';
import { driverOff, libvirtLog, startDriver } from '../../../../../provision/libvirtDaemons.ts';

interface Known {
  pattern: RegExp;
  title: (...found: string[]) => string;
  remedy: (...found: string[]) => string;
}

/**
 * Errors of libvirt and QEMU if a host lacks something, and what to do about them. `title` and `remedy`
 * receive the groups of the pattern.
 */
const known: readonly Known[] = [
  {
    pattern: driverOff,
    title: (daemon = '') => `libvirt's ${daemon} is off`,
    remedy: (daemon = '') => `Start it there: ${startDriver(daemon)}.`,
  },
  {
    pattern: /Cannot get interface MTU on '([^']+)': No such device/,
    title: (name = '') => `no bridge ${name}`,
    remedy: (name = '') => `Create the bridge ${name} there, or connect the VM to one that all hosts have.`,
  },
  {
    pattern: /[Cc]annot get interface (?:flags|index) (?:on|for) '([^']+)': No such device/,
    title: (name = '') => `no network interface ${name}`,
    remedy: () => 'Connect the VM to a network interface or a bridge that all hosts have.',
  },
  {
    pattern: /[Uu]nable to add (?:bridge|port \S+ to OVS bridge) (\S+)/,
    title: (name = '') => `no bridge ${name}`,
    remedy: (name = '') => `Create the bridge ${name} there.`,
  },
  {
    pattern: /Network not found: no network with matching (?:name|uuid) '([^']+)'/,
    title: (name = '') => `no virtual network ${name}`,
    remedy: (name = '') => `Define the network ${name} there: virsh net-define, then virsh net-autostart.`,
  },
  {
    pattern: /network '([^']+)' is not active/,
    title: (name = '') => `the virtual network ${name} is off`,
    remedy: (name = '') => `Start it: virsh net-start ${name}; virsh net-autostart ${name} keeps it on.`,
  },
  {
    pattern: /does not support machine type '([^']+)'|unsupported machine type '?([^'\s]+)/,
    title: (one = '', other = '') => `its QEMU does not have the machine type ${one || other}`,
    remedy: () => 'Update QEMU there, or give the VM a machine type that all hosts have.',
  },
  {
    pattern: /guest CPU doesn't match specification: (?:.*?)missing features: ([\w.,-]+)/,
    title: (features = '') => `its CPU lacks ${listed(features)}`,
    remedy: () => 'Give the VM a CPU model that all hosts have.',
  },
  {
    pattern: /CPU is incompatible with host CPU|Host CPU does not provide required features: ([\w., -]+)/,
    title: (features = '') =>
      features === '' ? 'its CPU is too different' : `its CPU lacks ${listed(features)}`,
    remedy: () => 'Give the VM a CPU model that all hosts have.',
  },
  {
    pattern:
      /unable to map backing store for guest RAM|hugetlbfs filesystem is not mounted|[Uu]nable to find any usable hugetlbfs mount/,
    title: () => 'too few free huge pages',
    remedy: () => 'Reserve huge pages there (vm.nr_hugepages), or stop using them in the VM.',
  },
  {
    pattern: /Secret not found: no secret with matching (?:uuid|usage) '?([^'\s]+)/,
    title: () => 'a secret of the VM is missing',
    remedy: (id = '') => `Define the secret ${id} there: virsh secret-define, then virsh secret-set-value.`,
  },
  {
    pattern: /secret '([^']+)' does not have a value/,
    title: () => 'a secret of the VM has no value',
    remedy: (id = '') => `Set it there: virsh secret-set-value ${id} --interactive.`,
  },
  {
    pattern:
      /TPM version '([^']+)' is not supported|Unable to find 'swtpm|TPM emulator .*not (?:found|supported|an executable)/,
    title: () => 'no TPM emulator',
    remedy: () => 'Install swtpm and swtpm-tools there.',
  },
  {
    pattern: /the virtiofs export directory '([^']+)' does not exist/,
    title: (path = '') => `no folder ${path}`,
    remedy: (path = '') => `Create ${path} there, with the same content as on the home host of the VM.`,
  },
  {
    pattern: /Unable to find a satisfying virtiofsd|virtiofsd binary '[^']*' is not executable/,
    title: () => 'no virtiofsd, which shares folders with VMs',
    remedy: () => 'Install virtiofsd there.',
  },
  {
    pattern: /cannot load AppArmor profile/,
    title: () => 'AppArmor refuses the VM',
    remedy: () => 'See which file it denies there: journalctl --dmesg --grep=apparmor.',
  },
  {
    pattern: /[Uu]nable to set security context '[^']*' on '([^']+)'/,
    title: (path = '') => `SELinux cannot label ${path}`,
    remedy: () => 'See what it denies there: ausearch --message avc --start recent.',
  },
  {
    pattern: /spice graphics are not supported|SPICE graphics are not supported/,
    title: () => 'its QEMU has no SPICE',
    remedy: () => 'Change the graphics of the VM to VNC.',
  },
  {
    pattern: /does not support virt type 'kvm'|could not find capabilities for domaintype=kvm/,
    title: () => 'no hardware virtualisation (KVM)',
    remedy: () => 'Switch virtualisation on in the firmware there, and load the kernel module kvm.',
  },
  {
    pattern: /Cannot check QEMU binary (\S+): No such file/,
    title: (path = '') => `no emulator ${path}`,
    remedy: (path = '') => `Install the QEMU package that has ${path}.`,
  },
  {
    pattern:
      /(?:Failed to open|Could not open|cannot open|Unable to open|failed to stat|Failed to stat)[^'"/]*['"]?(\/[^'":]+)['"]?: (No such file or directory|Permission denied)/i,
    title: (path = '', why = '') => (why.startsWith('P') ? `${path} cannot be read` : `no file ${path}`),
    remedy: (path = '') => `Put ${path} there as on the home host of the VM, or change the definition.`,
  },
];

const namedFeatures = 4;

function listed(features: string): string {
  const names = features.split(/[,\s]+/).filter((name) => name !== '');
  const more = names.length - namedFeatures;
  return `${names.slice(0, namedFeatures).join(', ')}${more > 0 ? ` and ${more} more features` : ''}`;
}

/**
 * Explains a known message in plain words. For an unknown one, returns the message itself, which says more
 * than a guess.
 */
export function obstacleOf(message: string): TrialObstacle {
  for (const { pattern, title, remedy } of known) {
    const found = pattern.exec(message);
    if (found === null) continue;
    const parts = found.slice(1).map((part) => part ?? '');
    return { title: title(...parts), cause: message, remedy: remedy(...parts) };
  }
  return {
    title: message.replace(/\.$/, ''),
    remedy: `Read the log of libvirt there: ${libvirtLog}.`,
  };
}

/** True if the host has too little memory at the moment. That does not show whether it could run the VM. */
export const isShortOfMemory = (message: string): boolean =>
  /Cannot allocate memory/.test(message) && !/backing store/.test(message);

/**
 * True if QEMU ended before its reason was logged, as happens on a busy host, if libvirt could not read that
 * log, or if QEMU was killed from outside, which says nothing about the VM.
 */
export const isWithoutReason = (message: string): boolean =>
  /^(process exited while connecting to monitor|qemu unexpectedly closed the monitor( \(vm='[^']*'\))?)\W*$/i.test(
    message,
  ) || /terminating on signal \d+ from pid|Unable to seek to inode/.test(message);
