import { PNG } from 'pngjs';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import type { Snapshot } from '../../src/contract/console-api/consoleApi.ts';
import { minuteMs } from '../../src/util/units.ts';
import { GuestDatabase } from '../lab/real-guest/database.ts';
import type { LabConsole } from '../support/labConsole.ts';
import { step as demoStep, detail, duration } from './steps.ts';

const reportedWithinMs = 3 * minuteMs;

/** The host that runs the VM, and what it reports about it. */
function running({ hosts }: Snapshot, name: string) {
  const [found] = hosts.flatMap(({ sections }) => {
    const vm = sections.vms?.vms.find((one) => one.name === name && one.state === 'running');
    return vm === undefined ? [] : [{ vm, node: sections.system?.nodeName ?? '', sections }];
  });
  return found;
}

/**
 * Makes the kernel of a running real guest panic. It must be reported within three minutes, with a picture, and
 * be restarted with all its rows once it has the rule for that. Prints its own steps, unless a test
 * passes another `step`.
 */
export async function panicAndRestart(console_: LabConsole, name: string, step = demoStep): Promise<void> {
  const { lab } = console_;
  const now = async () => {
    const found = running(await console_.snapshot(), name);
    if (found === undefined) throw new Error(`No host runs ${name}.`);
    return found;
  };
  const database = new GuestDatabase(name, async (argv) => await lab.exec((await now()).node, [...argv]));
  const isWatched = (snapshot: Snapshot): boolean => {
    const guest = running(snapshot, name)?.vm.guest;
    return guest?.state === 'watched' && guest.dead === undefined;
  };

  const rows = await step(`The kernel of ${name} panics, and that is reported`, async () => {
    const committed = await database.untilWriting();
    await console_.until(`${name} is watched`, isWatched, minuteMs);
    const { node, vm, sections } = await now();
    // The pause lets the guest agent answer first.
    const crash = { path: '/bin/sh', arg: ['-c', 'sleep 1; echo c >/proc/sysrq-trigger'] };
    const command = JSON.stringify({ execute: 'guest-exec', arguments: crash });
    const since = Date.now();
    await lab.exec(node, ['virsh', 'qemu-agent-command', '--timeout=30', vm.uuid, command]);
    const isDead = (snapshot: Snapshot): boolean => running(snapshot, name)?.vm.guest?.dead !== undefined;
    await console_.until(`${name} is reported`, isDead, reportedWithinMs);
    if (Date.now() - since > reportedWithinMs) throw new Error(`The report took ${duration(since)}.`);
    detail(`Reported after ${duration(since)}.`);
    const status = await lab.exec(node, ['sh', '-c', 'vmcl status || true']);
    const line = status.split('\n').find((one) => one.includes(`The guest of ${name} hangs`));
    if (line === undefined) throw new Error(`vmcl status does not report it:\n${status}`);
    detail(line);
    const clusterId = sections.cluster?.id ?? '';
    const { png } = await console_.call('vm.lastScreen', { clusterId, node, uuid: vm.uuid });
    const { width, height, data } = PNG.sync.read(Buffer.from(png, 'base64'));
    if (data.every((byte, index) => byte === data[index % 4])) throw new Error('The picture is blank.');
    detail(`The picture of its screen has ${width} x ${height} pixels.`);
    return committed;
  });

  await step(`A rule restarts ${name}, and its database is whole`, async () => {
    const { vm, sections } = await now();
    const policy = structuredClone(sections.policy?.policy ?? initialPolicy);
    policy.rules.vms[vm.uuid] = { ...policy.rules.vms[vm.uuid], whenHung: 'restart' };
    await console_.call('policy.set', { clusterId: sections.cluster?.id ?? '', policy });
    const runsAnew = (snapshot: Snapshot): boolean => {
      const found = running(snapshot, name);
      return found !== undefined && found.vm.guest?.dead === undefined;
    };
    await console_.until(`${name} runs again`, runsAnew, minuteMs);
    await database.untilWriting();
    await database.check(rows);
  });
}
