import { expect, test } from 'vitest';
import type { Snapshot } from '../../../src/contract/console-api/consoleApi.ts';
import { trialVm } from '../../../src/host/adapters/linux/libvirt/trial/mark.ts';
import type { LabConsole } from '../../support/labConsole.ts';
import type { Lab } from '../lab.ts';
import { alone } from './site.ts';
import { vm } from './trialTests.ts';

interface Site {
  lab: Lab;
  console_: LabConsole;
}

/**
 * An agent tries VMs a minute after the last change of the cluster. If something came in between, it looks again a few
 * minutes later.
 */
const trialTimersMs = 240_000;

/** `title`: what keeps the VM from starting on n2. */
const isTold =
  (title: string | undefined) =>
  ({ hosts }: Snapshot): boolean =>
    hosts.some(({ sections: { trials } }) =>
      trials?.trials.some(
        ({ name, obstacles }) => trials.host === 'n2' && name === vm && obstacles[0]?.title === title,
      ),
    );

/** Requires the VM of `trialTests`. Mends n2; `retrialTest` looks at the result some minutes later. */
export function agentTrialTest(site: () => Site): void {
  test('the agent of a host tries the VMs of other hosts, and the console shows what it found', async () => {
    const { lab, console_ } = site();
    await console_.until('n2 has tried the VM', isTold('no bridge vmbr7'), trialTimersMs);
    // What an agent leaves behind if it dies during a trial start.
    const xml = await lab.exec('n1', ['virsh', 'dumpxml', vm, '--inactive', '--security-info']);
    const left = xml
      .replace('vmbr7', 'vmbr0')
      .replace(/<uuid>.*<\/uuid>/, `<uuid>${trialVm.uuid}</uuid>`)
      .replace(`<name>${vm}</name>`, `<name>${trialVm.name}</name>`)
      .replace(/<disk type='file'.*?<\/disk>/s, '');
    const create = 'cat >/tmp/left.xml; virsh create --paused /tmp/left.xml';
    await lab.exec('n2', [...alone, 'sh', '-c', create], { stdin: left });
    expect(await lab.exec('n2', ['vmcl', 'status', '--json'])).not.toContain('minime-trial');
    await lab.exec('n2', ['ip', 'link', 'add', 'vmbr7', 'type', 'bridge']);
    await lab.exec('n2', ['systemctl', 'restart', 'minime-agent']);
  });
}

/** Removes the VM. */
export function retrialTest(site: () => Site): void {
  test('the agent has tried the VM again after its host was mended, and removed what another agent had left', async () => {
    const { lab, console_ } = site();
    await console_.until('n2 has tried it again', isTold(undefined), trialTimersMs);
    expect(await lab.exec('n2', [...alone, 'virsh', 'list', '--all', '--name'])).not.toContain(trialVm.name);
    await lab.stopVm('n1', vm);
    await lab.guests.remove('n1', vm);
  });
}
