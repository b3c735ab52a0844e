import type { Lab } from '../lab.ts';

const login = 'watcher lab-ups';
const statusFile = '/etc/nut/ups.dev';

const install = (packages: string): string =>
  `DEBIAN_FRONTEND=noninteractive apt-get -qq install -y ${packages} >/dev/null`;
const write = (name: string, lines: readonly string[]): string =>
  `cat >/etc/nut/${name} <<'END'\n${lines.join('\n')}\nEND`;

/**
 * Debian's NUT with a simulated UPS, set up as in docs/guide/power.md. The UPS is attached to `server`, which
 * is no host of the cluster, like a NAS.
 */
export class Ups {
  readonly #lab: Lab;
  readonly #server: string;

  private constructor(lab: Lab, server: string) {
    this.#lab = lab;
    this.#server = server;
  }

  static async attach(lab: Lab, server: string, hosts: readonly string[], withinS: number): Promise<Ups> {
    const { address } = lab.host(server);
    const run = (host: string, script: readonly string[]) => lab.exec(host, ['sh', '-ec', script.join('\n')]);
    await run(server, [
      install('nut-server nut-client'),
      write('nut.conf', ['MODE=netserver']),
      write('ups.dev', ['ups.status: OL']),
      write('ups.conf', ['[ups]', 'driver = dummy-ups', `port = ${statusFile}`]),
      write('upsd.conf', ['LISTEN 0.0.0.0']),
      write('upsd.users', ['[watcher]', 'password = lab-ups', 'upsmon primary']),
      write('upsmon.conf', [
        `MONITOR ups@localhost 1 ${login} primary`,
        'SHUTDOWNCMD "/usr/bin/systemctl poweroff"',
        `HOSTSYNC ${withinS + 60}`,
        'FINALDELAY 30',
      ]),
      'systemctl restart nut-driver-enumerator.service nut-server.service nut-monitor.service',
      'for try in $(seq 60); do upsc ups@localhost ups.status 2>/dev/null | grep -q OL && exit; sleep 0.5; done; exit 1',
    ]);
    await Promise.all(
      hosts.map((host) =>
        run(host, [
          install('nut-client'),
          write('nut.conf', ['MODE=netclient']),
          write('upsmon.conf', [
            `MONITOR ups@${address} 1 ${login} secondary`,
            `SHUTDOWNCMD "/usr/sbin/vmcl site stop --within ${withinS}"`,
            'SHUTDOWNEXIT no',
          ]),
          'systemctl restart nut-monitor.service',
          `for try in $(seq 60); do upsc -c ups@${address} 2>/dev/null | grep -qx ${lab.host(host).address} && exit; sleep 0.5; done; exit 1`,
        ]),
      ),
    );
    return new Ups(lab, server);
  }

  /** The UPS reports that it is on its battery, and that this is low. It has mains power again at the next boot. */
  async runLow(): Promise<void> {
    const mend = `printf '[Service]\\nExecStartPre=+/bin/sh -c "echo ups.status: OL >${statusFile}"\\n'`;
    const dropIn = '/etc/systemd/system/nut-driver@.service.d';
    await this.#lab.exec(this.#server, [
      'sh',
      '-ec',
      `mkdir -p ${dropIn}; ${mend} >${dropIn}/mains.conf; echo 'ups.status: OB LB' >${statusFile}`,
    ]);
  }
}
