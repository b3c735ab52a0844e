import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { type CommandResult, commandFailed, must, run } from '../command.ts';
import { makeGroup, removeGroup } from '../machine/cgroups.ts';
import { type MachineName, qemuCommand, type Room } from './hardware.ts';
import { lastLines } from './lastLines.ts';
import { until } from './progress.ts';

/** The runner ends a test that says nothing for 90 s. */
const commandMs = 80_000;

export const loginKey = (room: Room): string => join(room.folder, 'key');

export async function makeKey(path: string): Promise<void> {
  await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', path]);
}

/** An emulated computer. It keeps its disk when it is switched off. */
export class Machine {
  readonly name: MachineName;
  /** `SHA256:…` of its host key. */
  readonly fingerprint: string;
  /** When its watchdog has reset it, in Unix milliseconds. Reported by QEMU. */
  readonly watchdogResets: number[] = [];
  /** What has caused each of its resets, as QEMU reports it. The firmware may add one of its own after each. */
  readonly resetCauses: ('watchdog' | 'software')[] = [];
  readonly #room: Room;
  readonly #folder: string;
  readonly #group: string;
  #qemu: ChildProcess | undefined;
  #complaints = '';

  private constructor(name: MachineName, room: Room, fingerprint: string) {
    this.name = name;
    this.fingerprint = fingerprint;
    this.#room = room;
    this.#folder = join(room.folder, name);
    this.#group = `${basename(room.folder)}-${name}`;
  }

  static async make(name: MachineName, room: Room): Promise<Machine> {
    const folder = join(room.folder, name);
    const identity = join(folder, 'identity');
    const hostKey = join(identity, 'etc/ssh/ssh_host_ed25519_key');
    await mkdir(dirname(hostKey), { recursive: true, mode: 0o755 });
    await mkdir(join(identity, 'root/.ssh'), { recursive: true, mode: 0o700 });
    await makeKey(hostKey);
    await copyFile(`${loginKey(room)}.pub`, join(identity, 'root/.ssh/authorized_keys'));
    await writeFile(join(identity, 'etc/hostname'), `${name}\n`);
    await writeFile(join(identity, 'etc/machine-id'), `${randomBytes(16).toString('hex')}\n`);
    await must(['tar', '--create', '--file', `${identity}.tar`, '--directory', identity, 'etc', 'root']);
    const publicKey = await readFile(`${hostKey}.pub`, 'utf8');
    await writeFile(join(folder, 'known-hosts'), `[127.0.0.1]:${room.sshPorts[name]} ${publicKey}`);
    const disk = join(folder, 'system.qcow2');
    await must(['qemu-img', 'create', '-q', '-f', 'qcow2', '-F', 'raw', '-b', room.image.disk, disk]);
    const [, fingerprint = ''] = (await must(['ssh-keygen', '-l', '-f', hostKey])).split(' ');
    return new Machine(name, room, fingerprint);
  }

  get isOn(): boolean {
    return this.#qemu !== undefined;
  }

  async switchOn(): Promise<void> {
    // For the same share of the processor as other lab hosts have.
    const groups = await makeGroup(this.#group);
    // QEMU ends with this process, however that ends.
    const qemu = spawn('setpriv', ['--pdeathsig', 'KILL', ...qemuCommand(this.name, this.#room)]);
    this.#qemu = qemu;
    const complain = (what: Buffer | Error): void => {
      this.#complaints += what.toString();
    };
    qemu.on('error', complain).on('close', () => {
      this.#qemu = undefined;
    });
    qemu.stderr.on('data', complain);
    qemu.stdin.on('error', complain).write('{"execute": "qmp_capabilities"}\n');
    // QEMU reports that the watchdog has run out, and then the reset that follows from it.
    let hasRunOut = false;
    createInterface({ input: qemu.stdout }).on('line', (line) => {
      if (line.includes('"event": "WATCHDOG"') && !line.includes('"none"')) {
        this.watchdogResets.push(Date.now());
        hasRunOut = true;
      } else if (line.includes('"event": "RESET"')) {
        this.resetCauses.push(hasRunOut ? 'watchdog' : 'software');
        hasRunOut = false;
      }
    });
    const cpu = groups.find(
      (group) => existsSync(`${group}/cpu.shares`) || existsSync(`${group}/cpu.weight`),
    );
    if (cpu !== undefined) await writeFile(`${cpu}/cgroup.procs`, String(qemu.pid));
  }

  /** Until its power is cut, its watchdog runs out without any effect, as with a wrong setting in the firmware. */
  breakWatchdog(): void {
    this.#qemu?.stdin?.write('{"execute": "watchdog-set-action", "arguments": {"action": "none"}}\n');
  }

  /** Does nothing if it is off. */
  async cutPower(): Promise<void> {
    if (this.#qemu !== undefined) {
      const closed = once(this.#qemu, 'close');
      this.#qemu.kill('SIGKILL');
      await closed;
    }
    await removeGroup(this.#group);
    await this.disconnect();
  }

  /** Ends the SSH connection that all commands share. A machine that is reset does not say that it is lost. */
  async disconnect(): Promise<void> {
    await run(this.#ssh('-O', 'exit'));
  }

  /** Waits until it can be logged in to, and systemd has started this unit, if one is given. */
  async untilUp(unit?: string): Promise<void> {
    await until(
      `${this.name} ${unit === undefined ? 'is up' : `has started ${unit}`}`,
      async () => {
        if (!this.isOn) throw new Error(`The QEMU of ${this.name} has ended. ${this.#complaints}`);
        if (this.console(1).includes('end Kernel panic - not syncing: Attempted to kill init'))
          throw new Error(`The first program of ${this.name} has failed. Its console:\n${this.console(60)}`);
        return (await this.run(unit === undefined ? 'true' : `systemctl is-active ${unit}`)).exitCode === 0;
      },
      () => `Its console: ${this.console(1)}`,
    );
  }

  /** The last lines of its serial console. */
  console(lines: number): string {
    return lastLines(join(this.#folder, 'console.log'), lines);
  }

  /** Runs a shell script as root, with none of the product's code. */
  run(script: string, stdin = ''): Promise<CommandResult> {
    return run([...this.#ssh(), script], { stdin, timeoutMs: commandMs });
  }

  /** Like `run`, but resolves with the output, and throws if the script fails. */
  async shell(script: string, stdin?: string): Promise<string> {
    const result = await this.run(script, stdin);
    if (result.exitCode !== 0) throw commandFailed([`${this.name}:`, script], result, this.name);
    return result.stdout.trim();
  }

  #ssh(...more: string[]): string[] {
    const options = [
      ...['BatchMode=yes', 'IdentitiesOnly=yes', 'ConnectTimeout=30', 'KexAlgorithms=curve25519-sha256'],
      ...['StrictHostKeyChecking=yes', `UserKnownHostsFile=${this.#folder}/known-hosts`],
      // A login takes seconds there.
      ...['ControlMaster=auto', 'ControlPersist=600', `ControlPath=${this.#folder}/ssh`],
    ];
    return [
      ...['ssh', '-F', 'none', '-i', loginKey(this.#room), '-p', String(this.#room.sshPorts[this.name])],
      ...options.flatMap((option) => ['-o', option]),
      ...more,
      'root@127.0.0.1',
    ];
  }
}
