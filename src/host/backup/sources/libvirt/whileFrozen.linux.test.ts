import { execFile } from 'node:child_process';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeEach, describe, expect, it } from 'vitest';
import { thawScript, whyNotFrozen } from './whileFrozen.ts';

describe('after a backup has begun, the guest', () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-thaw-'));
    return () => rm(folder, { recursive: true });
  });

  /** Runs the script with a `virsh` that runs `body`, and resolves with what it prints. */
  const thaw = async (body: string): Promise<string> => {
    const virsh = join(folder, 'virsh');
    await writeFile(virsh, `#!/bin/sh\n${body}`);
    await chmod(virsh, 0o755);
    const env = { ...process.env, PATH: `${folder}:${process.env.PATH}` };
    const running = promisify(execFile)('/bin/sh', ['-c', thawScript, 'thaw', 'web'], {
      env,
      timeout: 20_000,
    });
    running.child.stdin?.end();
    return (await running).stdout;
  };

  it('is thawed, however often that takes', async () => {
    const once = `[ -e ${folder}/asked ] && { echo 'Thawed 2 filesystem(s)'; exit 0; }
      : > ${folder}/asked; echo 'error: Guest agent is not responding' >&2; exit 1`;
    expect(await thaw(once)).toBe('Thawed 2 filesystem(s)\n');
  });

  it('is thawed when it runs again, if it was paused while frozen', async () => {
    const paused = `[ $3 = domstate ] && { : > ${folder}/resumed; echo paused; exit 0; }
      [ -e ${folder}/resumed ] && { echo 'Thawed 1 filesystem(s)'; exit 0; }
      echo 'error: Requested operation is not valid: domain is not running' >&2; exit 1`;
    expect(await thaw(paused)).toBe('Thawed 1 filesystem(s)\n');
  });

  it.each([
    ["couldn't hold writes: fsfreeze is limited up to 10 seconds", 'the backup took more than 10 s to begin'],
    ['failed to complete backup', 'the guest agent failed: failed to complete backup'],
  ])('has no consistent point if VSS reports: %s', async (reason, why) => {
    const said = `error: internal error: unable to execute QEMU agent command 'guest-fsfreeze-thaw': ${reason}`;
    const output = await thaw(`[ -e ${folder}/asked ] && { echo 'Thawed 0 filesystem(s)'; exit 0; }
      : > ${folder}/asked; echo "${said}" >&2; exit 1`);
    expect(whyNotFrozen('windows', undefined, output)).toBe(why);
  });

  it.each([
    'Command guest-fsfreeze-thaw has been disabled: the command is not allowed',
    'The command guest-fsfreeze-thaw has been disabled for this instance',
    'The command guest-fsfreeze-thaw has not been found',
    'this feature or command is not currently supported',
    'fsfreeze not possible as VSS failed to initialize',
  ])('is not asked again if its agent can neither freeze nor thaw: %s', async (reason) => {
    const said = `error: internal error: unable to execute QEMU agent command 'guest-fsfreeze-thaw': ${reason}`;
    expect(await thaw(`echo "${said}" >&2; exit 1`)).toBe(`${said}\n`);
  });
});
