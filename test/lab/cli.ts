import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Command, InvalidArgumentError, Option } from 'commander';
import { install, notInstalled } from '../../scripts/test/debian.ts';
import { toErrorInfo } from '../../src/contract/errors.ts';
import { type DiskTrouble, diskTroubles } from './brokenDisks.ts';
import { drill } from './drill.ts';
import type { EsxiHost } from './esxi/host.ts';
import { EsxiSite } from './esxi/site.ts';
import type { GuestOptions } from './guestXml.ts';
import { ensureImage } from './image/image.ts';
import { Lab, systemName, type UpOptions } from './lab.ts';
import { Bmcs } from './machine/bmc.ts';
import { checkKeepLocks, type KeepLocks } from './machine/keptLocks.ts';
import { laySerialCable, serialPortTo } from './machine/serialCable.ts';
import { labPassword, labUsers, likes, maximumHosts, type Release, releases } from './names.ts';
import { labNetworks } from './network.ts';
import { installPrerequisites, requirePrerequisites } from './prerequisites.ts';
import { S3Server } from './s3/server.ts';
import { cephPackages } from './s3/starters.ts';
import { listLabs, readState } from './state.ts';

const say = (message: string): void => console.log(message);

const program = new Command('lab')
  .description('Real hypervisor hosts on this machine: containers with systemd, sshd, libvirt and QEMU.')
  .option('--lab <name>', 'which lab; several can exist side by side', process.env.MINIME_LAB ?? 'lab')
  .enablePositionalOptions();

/** The lab name given after the command, which overrides the one before it. */
let named: string | undefined;
const labName = (): string => named ?? program.opts<{ lab: string }>().lab;
const attach = (): Promise<Lab> => Lab.attach(labName());
/** Undefined unless it is a simulated ESXi host. */
const esxi = async (host: string): Promise<EsxiHost | undefined> =>
  (await EsxiSite.attach({ name: labName() })).find(host);

program
  .command('up')
  .description('bring the lab up, or finish and repair it')
  .option('--hosts <number>', 'how many hosts (1 to 32)', toNumber, 3)
  .option('--witness', 'one more machine, the last, to choose as the witness')
  .option('--no-shared-storage', 'without the shared folder and the shared disks')
  .option('--esxi <number>', 'how many simulated ESXi hosts beside them (up to 32)', toNumber)
  .addOption(releaseOption())
  .addOption(new Option('--like <distribution>', 'with the differences of this distribution').choices(likes))
  .addOption(keepLocksOption())
  .action(async (wanted: Omit<UpOptions, 'name'> & { esxi?: number; witness?: true }) => {
    const { esxi: count = 0 } = wanted;
    if (count < 0 || count > maximumHosts) program.error(`A lab has up to ${maximumHosts} ESXi hosts.`);
    const lab = await Lab.up({
      ...wanted,
      hosts: wanted.hosts + (wanted.witness ? 1 : 0),
      name: labName(),
      selfTests: true,
      onProgress: say,
    });
    const { hosts } = await EsxiSite.attach(lab);
    if (hosts.length === 0 && count > 0) await EsxiSite.start({ hosts: count, lab });
    else if (count > 0 && count !== hosts.length) {
      program.error(
        `Lab ${lab.name} has ${hosts.length} ESXi hosts. To change their number, bring it down first.`,
      );
    }
    for (const host of hosts) await host.boot();
    await printStatus(lab.name);
  });

program
  .command('down')
  .description('remove the lab with all its hosts and disks')
  .action(async () => {
    await Lab.down(labName(), say);
    say(`Lab ${labName()} is down.`);
  });

program
  .command('status')
  .description('show all labs of this machine')
  .action(async () => {
    const labs = await listLabs();
    if (labs.length === 0) say('There is no lab. "npm run lab -- up" makes one.');
    for (const lab of labs) await printStatus(lab);
  });

program
  .command('ssh <host> [command...]')
  .description('log in to a host, or run a command there over SSH')
  .option('--user <name>', 'root, admin, ops or guest', labUsers.root)
  .passThroughOptions()
  .action(async (name: string, command: string[], { user }: { user: string }) => {
    const lab = await attach();
    const options = [
      '-i',
      lab.sshKeyPath,
      '-o',
      `UserKnownHostsFile=${lab.knownHostsPath}`,
      '-o',
      'IdentitiesOnly=yes',
    ];
    await become(['ssh', ...options, `${user}@${lab.host(name).address}`, ...command]);
  });

program
  .command('exec <host> <argv...>')
  .description('run a program in a host as root, not over SSH')
  .passThroughOptions()
  .action(async (name: string, argv: string[]) => {
    const result = await ((await esxi(name))?.run(argv) ?? (await attach()).run(name, argv));
    process.stdout.write(result.stdout);
    process.stderr.write(result.stderr);
    process.exitCode = result.exitCode;
  });

program
  .command('kill <host>')
  .description("cut the host's power")
  .addOption(keepLocksOption())
  .action(
    async (host: string, options: { keepLocks?: KeepLocks }) =>
      (await esxi(host))?.powerCut() ?? (await attach()).cutPower([host], options),
  );

program
  .command('boot <host>')
  .description('switch the host on and wait until it answers')
  .action(async (host: string) => (await esxi(host))?.boot() ?? (await attach()).boot(host));

program
  .command('bmc')
  .description('management controllers that speak IPMI, for fence agents, until Ctrl-C')
  .action(async () => {
    const bmcs = await Bmcs.start(await attach());
    for (const name of bmcs.hosts) {
      const parameters = Object.entries(bmcs.parameters(name)).map(([key, value]) => `${key}=${value}`);
      say(`  ${name}  fence_ipmilan  ${parameters.join(' ')}`);
    }
    await Promise.race(['SIGINT', 'SIGTERM'].map((signal) => once(process, signal)));
    await bmcs.stop();
  });

program
  .command('s3')
  .description('a real S3 server with object lock on loopback, until Ctrl-C')
  .action(async () => {
    await install(await notInstalled(cephPackages));
    const server = await S3Server.start('ceph');
    const { address, accessKey, secretKey } = await server.makeBucket('vault');
    say(`  ${address}  ${JSON.stringify({ accessKey, secretKey })}`);
    // npm passes a Ctrl-C on, so it comes twice.
    await new Promise((resolve) => process.on('SIGINT', resolve).on('SIGTERM', resolve));
    await server.stop();
  });

program
  .command('drill <host>')
  .description(
    'rehearse the failure of a host of the deployed cluster; --real: have it fenced and taken over',
  )
  .option('--real', 'no dry run: the host is reset, and its VMs start on the others', false)
  .action(async (name: string, { real }: { real: boolean }) => {
    const lab = await attach();
    await drill(lab, lab.host(name).name, { real, say });
  });

program
  .command('partition <host...>')
  .description('separate these hosts from all others')
  .action(async (hosts: string[]) => (await attach()).partition(hosts));

program
  .command('heal')
  .description('end a partition and plug in all cut cables')
  .action(async () => (await attach()).heal());

program
  .command('cut-link <host> <n>')
  .description('pull a network cable: 0 is management, 1 and 2 are heartbeat links')
  .action(async (host: string, link: string) => (await attach()).cutLink(host, toNumber(link)));

program
  .command('serial <host> <other>')
  .description('a serial cable between two hosts, until Ctrl-C')
  .action(async (host: string, other: string) => {
    const lab = await attach();
    const cable = laySerialCable(lab.name, lab.host(host).name, lab.host(other).name);
    console.log(`${serialPortTo(other)} of ${host} leads to ${serialPortTo(host)} of ${other}.`);
    await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
    await cable.pull();
  });

program
  .command('mend-link <host> <n>')
  .description('plug the cable in again')
  .action(async (host: string, link: string) => (await attach()).mendLink(host, toNumber(link)));

program
  .command('break-disk <disk>')
  .description('make a shared disk (qd-n1, sbd, …) fail on all hosts')
  .addOption(
    new Option('--as <trouble>', 'what is wrong with it').choices(diskTroubles).default('unwritable'),
  )
  .action(async (disk: string, options: { as: DiskTrouble }) => (await attach()).breakDisk(disk, options.as));

program
  .command('mend-disk <disk>')
  .description('let the disk be well again')
  .action(async (disk: string) => (await attach()).mendDisk(disk));

program
  .command('image')
  .description('build the base image if it is not cached')
  .option('--fresh', 'build it again, with the packages of today')
  .addOption(releaseOption())
  .action(async ({ fresh, release = releases[0] }: { fresh?: boolean; release?: Release }) => {
    await requirePrerequisites();
    say(`The image is ${(await ensureImage(release, say, fresh)).root}`);
  });

program
  .command('prerequisites')
  .description('install what the lab needs from Debian')
  .action(async () => {
    const missing = await installPrerequisites(say);
    if (missing.length > 0) program.error(`Still missing: ${missing.join(', ')}. Install them as root.`);
    say('All packages the lab needs are installed.');
  });

const vm = program.command('vm').description('virtual machines of the hosts');

vm.command('add <host> <name>')
  .description('define a virtual machine that writes a record to its disk every second')
  .option('--real', 'Debian with systemd, the guest agent and a database; built on first use')
  .option('--memory <MiB>', 'default 96, with --nvram 160, with --real 256', toNumber)
  .option('--vcpus <number>', 'default 1', toNumber)
  .option('--local', "disk on the host's own disk instead of the shared directory")
  .option('--bridge <name>', 'a network interface on this bridge of the host (vmbr0 exists)')
  .option('--nvram', 'UEFI firmware with an NVRAM file')
  .option('--autostart', 'let libvirt start it with the host')
  .option('--start', 'start it now')
  .action(async (host: string, name: string, flags: VmFlags) => {
    const simulated = await esxi(host);
    if (simulated !== undefined) {
      await simulated.addVm(esxiVmOptions(name, flags), say);
      return;
    }
    const lab = await attach();
    await lab.addVm(host, guestOptions(name, flags), say);
    if (flags.start === true) await lab.startVm(host, name);
  });

vm.command('start <host> <name>').action(async (host: string, name: string) =>
  (await attach()).startVm(host, name),
);

vm.command('stop <host> <name>')
  .description("cut the virtual machine's power")
  .action(async (host: string, name: string) => (await attach()).stopVm(host, name));

vm.command('remove <host> <name>')
  .description('undefine it; its disk stays')
  .action(async (host: string, name: string) => (await attach()).guests.remove(host, name));

vm.command('rows <host> <name>')
  .description('wait until a real guest writes, check its database, and show its last row')
  .action(async (host: string, name: string) => {
    const database = (await esxi(host))?.database(name) ?? (await attach()).guests.database(host, name);
    const committed = await database.untilWriting();
    await database.check(committed);
    say(`The database of ${name} is intact, and has the rows 1 to ${committed.last}.`);
  });

vm.command('list')
  .description('the virtual machines of all hosts')
  .action(async () => {
    const lab = await attach();
    for (const host of lab.hosts) {
      if (!(await lab.isPowered(host.name))) continue;
      const running = await lab.guests.list(host.name, 'running');
      for (const name of await lab.guests.list(host.name, 'all')) {
        say(`${host.name}  ${running.includes(name) ? 'running' : 'off    '}  ${name}`);
      }
    }
    for (const host of (await EsxiSite.attach(lab)).hosts) {
      if (!(await host.isPowered())) continue;
      for (const { on, name } of await host.vms())
        say(`${host.name}  ${on ? 'running' : 'off    '}  ${name}`);
    }
  });

for (const command of [...program.commands, ...vm.commands]) {
  command.option('--lab <name>', 'which lab; may also stand before the command');
}
program.hook('preAction', (_, action) => {
  for (
    let command: Command | null = action;
    command !== null && command !== program;
    command = command.parent
  ) {
    named ??= command.opts<{ lab?: string }>().lab;
  }
});

interface VmFlags {
  real?: boolean;
  memory?: number;
  vcpus?: number;
  local?: boolean;
  bridge?: string;
  nvram?: boolean;
  autostart?: boolean;
  start?: boolean;
}

function guestOptions(name: string, flags: VmFlags): GuestOptions {
  return {
    name,
    disk: flags.local === true ? 'local' : 'shared',
    ...(flags.real === undefined ? {} : { real: flags.real }),
    ...(flags.memory === undefined ? {} : { memoryMiB: flags.memory }),
    ...(flags.vcpus === undefined ? {} : { vcpus: flags.vcpus }),
    ...(flags.bridge === undefined ? {} : { bridge: flags.bridge }),
    ...(flags.nvram === undefined ? {} : { nvram: flags.nvram }),
    ...(flags.autostart === undefined ? {} : { autostart: flags.autostart }),
  };
}

function esxiVmOptions(name: string, flags: VmFlags): Parameters<EsxiHost['addVm']>[0] {
  if (flags.bridge !== undefined || flags.nvram === true)
    program.error('A VM on ESXi takes neither --bridge nor --nvram.');
  return {
    name,
    guest: flags.real === true ? 'real' : 'records',
    datastore: flags.local === true ? 'datastore1' : 'shared',
    ...(flags.memory === undefined ? {} : { memoryMiB: flags.memory }),
    vcpus: flags.vcpus ?? 1,
    autostart: flags.autostart === true,
    start: flags.start === true,
  };
}

async function printStatus(name: string): Promise<void> {
  const lab = await Lab.attach(name);
  const { cutLinks, partition } = await lab.faults();
  const slot = (await readState(name))?.slot ?? 0;
  say(
    `Lab ${name}: ${systemName(lab)}; networks ${labNetworks(slot).join(', ')}; key ${lab.sshKeyPath}; password ${labPassword}`,
  );
  for (const host of lab.hosts) {
    const faults = [
      ...cutLinks.filter((cut) => cut.host === host.name).map((cut) => `link ${cut.link} cut`),
      ...(partition.includes(host.name) ? ['cut off'] : []),
    ];
    const power = (await lab.isPowered(host.name)) ? 'on ' : 'off';
    const addresses = [host.address, ...host.heartbeatAddresses].join('  ');
    say(`  ${host.name}  ${power}  ${addresses}  ${host.hostKeyFingerprint}  ${faults.join(', ')}`.trimEnd());
  }
  for (const host of (await EsxiSite.attach(lab)).hosts) {
    const power = (await host.isPowered()) ? 'on ' : 'off';
    say(`  ${host.name}  ${power}  ${host.address}  ${host.hostKeyFingerprint}  simulated ESXi`);
  }
}

function releaseOption(): Option {
  return new Option('--release <number>', `release of Debian (default ${releases[0]})`).choices(releases);
}

function keepLocksOption(): Option {
  return new Option(
    '--keep-locks <seconds|boot>',
    "as on NFS, a host's locks in the shared directory stay after a power cut: so long, or until it boots",
  ).argParser((text) => checkKeepLocks(/^\d+$/.test(text) ? Number(text) : text));
}

function toNumber(text: string): number {
  const number = Number(text);
  if (text.trim() === '' || !Number.isInteger(number))
    throw new InvalidArgumentError('A whole number is expected.');
  return number;
}

/** Runs a program on this terminal, and exits with its exit code. */
function become(argv: readonly string[]): Promise<void> {
  const [file = '', ...args] = argv;
  return new Promise((resolve, reject) => {
    const child = spawn(file, args, { stdio: 'inherit' });
    child.once('error', reject);
    child.once('close', (code) => {
      process.exitCode = code ?? 1;
      resolve();
    });
  });
}

program.parseAsync().catch((error: unknown) => {
  const info = toErrorInfo(error);
  console.error([info.message, info.remedy, info.details].filter((part) => part !== undefined).join('\n'));
  process.exitCode = 1;
});
