import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { MinimeError } from '../../../src/contract/errors.ts';
import { run } from '../command.ts';
import { EsxiSite } from '../esxi/site.ts';
import type { Lab } from '../lab.ts';
import { labPassword } from '../names.ts';

const user = 'admin';
const firstPort = 6230;
const answersWithinMs = 60_000;
/**
 * Time from power on until a host starts to boot, in seconds; on many servers this takes minutes. It must not be too
 * short: if a host rejoins the cluster before the fence agent has seen the power return, it is notified of
 * its own fencing, and its Pacemaker then stops for good. Counted, in case this machine stands still meanwhile.
 */
const firmwareS = 5;

/**
 * The management controllers (BMCs) of a lab's hosts, which work whatever state the host is in. Each is an
 * instance of OpenIPMI's simulator, at this machine's address in the management network. They switch the
 * hosts' power as long as this process runs.
 */
export class Bmcs {
  readonly #lab: Lab;
  /** The lab's Linux hosts, then its simulated ESXi hosts. */
  readonly hosts: readonly string[];
  readonly #esxi: EsxiSite;
  readonly #folder: string;
  readonly #chassis: Server;
  readonly #simulators: ChildProcess[] = [];
  /** Hosts that have power but have not started to boot yet. */
  readonly #starting = new Map<string, NodeJS.Timeout>();
  /**
   * Orders received, oldest first: `n1 set power 0`. Repeated orders are listed once, because the fence agent
   * repeats an order if the answer is late.
   */
  readonly orders: string[] = [];
  /** While true, hosts that get power stay in their firmware, like a server that takes minutes. */
  isSlowToBoot = false;

  private constructor(lab: Lab, esxi: EsxiSite, folder: string) {
    this.#lab = lab;
    this.#esxi = esxi;
    this.hosts = [...lab.hosts, ...esxi.hosts].map(({ name }) => name);
    this.#folder = folder;
    this.#chassis = createServer((socket) => {
      const lines = createInterface({ input: socket });
      lines.once('line', (line) => {
        this.#obey(line.split(' ')).then(
          (answer) => socket.end(answer),
          (error: unknown) => {
            // The simulator does not show the output of its helper program.
            process.stderr.write(`A management controller could not do "${line}": ${String(error)}\n`);
            socket.end(`error: ${String(error)}\n`);
          },
        );
      });
      socket.on('error', () => lines.close());
    });
  }

  static async start(lab: Lab): Promise<Bmcs> {
    const bmcs = new Bmcs(lab, await EsxiSite.attach(lab), await mkdtemp(join(tmpdir(), 'minime-bmc-')));
    try {
      bmcs.#chassis.listen(bmcs.#socket);
      await once(bmcs.#chassis, 'listening');
      for (const name of bmcs.hosts) await bmcs.#simulate(name);
      await Promise.all(bmcs.hosts.map((name) => bmcs.#untilAnswers(name)));
      return bmcs;
    } catch (error) {
      await bmcs.stop();
      throw error;
    }
  }

  /**
   * Parameters with which `fence_ipmilan` reaches the controller of a host, by their names in its metadata.
   */
  parameters(host: string): Record<string, string> {
    return {
      ip: this.#lab.ownAddress,
      ipport: String(this.#port(host)),
      username: user,
      password: labPassword,
      lanplus: '1',
      // The simulator does not report its cipher suites, and without this the tool would ask for the best one
      // forever.
      cipher: '3',
    };
  }

  /** Hosts that have not started to boot yet stay off. */
  async stop(): Promise<void> {
    for (const timer of this.#starting.values()) clearInterval(timer);
    this.#starting.clear();
    const running = this.#simulators.filter(
      ({ exitCode, signalCode }) => exitCode === null && signalCode === null,
    );
    const ended = running.map((child) => once(child, 'exit'));
    for (const child of running) child.kill();
    await Promise.all(ended);
    this.#chassis.close();
    await rm(this.#folder, { recursive: true, force: true });
  }

  get #socket(): string {
    return join(this.#folder, 'chassis');
  }

  #port(host: string): number {
    return firstPort + 1 + this.hosts.indexOf((this.#esxi.find(host) ?? this.#lab.host(host)).name);
  }

  async #simulate(host: string): Promise<void> {
    const folder = join(this.#folder, host);
    await mkdir(join(folder, 'state'), { recursive: true });
    const program = join(import.meta.dirname, 'bmcChassis.mjs');
    const methods = ['callback', 'user', 'operator', 'admin'];
    const configuration = [
      `name "${host}"`,
      'set_working_mc 0x20',
      'startlan 1',
      `addr ${this.#lab.ownAddress} ${this.#port(host)}`,
      'priv_limit admin',
      ...methods.map((who) => `allowed_auths_${who} none md5`),
      'guid a123456789abcdefa123456789abcdef',
      'endlan',
      `chassis_control "${process.execPath} ${program} ${this.#socket} ${host}"`,
      `user 2 true "${user}" "${labPassword}" admin 10 md5`,
    ];
    const commands = [
      'mc_setbmc 0x20',
      'mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02',
      'mc_enable 0x20',
    ];
    await writeFile(join(folder, 'lan.conf'), `${configuration.join('\n')}\n`);
    await writeFile(join(folder, 'commands'), `${commands.join('\n')}\n`);
    const argv = ['-n', '-c', join(folder, 'lan.conf'), '-f', join(folder, 'commands')];
    const child = spawn('ipmi_sim', [...argv, '-s', join(folder, 'state')], { stdio: 'ignore' });
    this.#simulators.push(child);
    await once(child, 'spawn');
  }

  async #untilAnswers(host: string): Promise<void> {
    const { ip = '', ipport = '', password = '' } = this.parameters(host);
    const login = ['-I', 'lanplus', '-C', '3', '-H', ip, '-p', ipport, '-U', user, '-E'];
    const env = { ...process.env, IPMI_PASSWORD: password };
    const until = Date.now() + answersWithinMs;
    while (Date.now() < until) {
      // For each answer, the simulator starts a program, which takes more than a second on a busy machine.
      const argv = ['ipmitool', ...login, '-N', '5', '-R', '2', 'chassis', 'power', 'status'];
      const { exitCode, stdout } = await run(argv, { env, timeoutMs: answersWithinMs });
      if (exitCode === 0 && stdout.includes('Chassis Power is')) return;
      await sleep(100);
    }
    throw new MinimeError({
      kind: 'timeout',
      host,
      message: `The management controller of ${host} does not answer.`,
      cause: 'ipmi_sim (Debian package openipmi) did not start, or its port is taken.',
    });
  }

  /** Handles `n1 get power` or `n1 set power 0`, in the simulator's syntax. */
  async #obey([host = '', verb = '', what = '', value = '']: readonly string[]): Promise<string> {
    if (what !== 'power') return `error: there is no ${what} to ${verb}\n`;
    if (verb === 'get') {
      const powered =
        this.#starting.has(host) || (await (this.#esxi.find(host)?.isPowered() ?? this.#lab.isPowered(host)));
      return `power:${powered ? 1 : 0}\n`;
    }
    const order = [host, verb, what, value].join(' ');
    if (this.orders.at(-1) !== order) this.orders.push(order);
    if (value === '0') await this.#cutPower(host);
    else this.#givePower(host);
    return '';
  }

  async #cutPower(host: string): Promise<void> {
    clearInterval(this.#starting.get(host));
    this.#starting.delete(host);
    await (this.#esxi.find(host)?.powerCut() ?? this.#lab.kill(host));
  }

  #givePower(host: string): void {
    if (this.#starting.has(host)) return;
    let leftS = firmwareS;
    const begin = async (): Promise<void> => {
      if (--leftS > 0 || this.isSlowToBoot) return;
      clearInterval(this.#starting.get(host));
      try {
        await (this.#esxi.find(host)?.boot() ?? this.#lab.powerOn(host));
      } catch (error) {
        process.stderr.write(`A management controller could not start ${host}: ${String(error)}\n`);
      } finally {
        this.#starting.delete(host);
      }
    };
    this.#starting.set(
      host,
      setInterval(() => void begin(), 1000),
    );
  }
}
