import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { printable } from '../../../../contract/printable.ts';
import type { ChangeLog } from '../../../ports/changeLog.ts';
import type { Runner } from '../../../ports/runner.ts';

/** The kernel gives this to a process that belongs to no login. */
const noLogin = '4294967295';
const timeoutMs = 3000;

const machineFiles = { loginUid: '/proc/self/loginuid', journal: '/run/systemd/journal/stdout' };

/**
 * Writes to the journal by itself, since the standard error of a command goes to its caller. One identifier for all
 * processes lets an admin find every change.
 */
export function journalChangeLog(runner: Runner, env = process.env, files = machineFiles): ChangeLog {
  /**
   * PAM notes the account at the login, and neither sudo nor su changes that. Root's says little, because a container
   * inherits it, so sudo's word comes before it. `resources/host/bin/relay` has the same rule.
   */
  const account = async (): Promise<string> => {
    const uid = (await readFile(files.loginUid, 'utf8').catch(() => '')).trim();
    if (!/^[1-9]\d*$/.test(uid) || uid === noLogin) return env['SUDO_USER'] || ownName();
    if (uid === env['SUDO_UID'] && env['SUDO_USER']) return env['SUDO_USER'];
    return (await runner.must(['id', '-nu', uid], { timeoutMs }).catch(() => uid)).trim();
  };
  return {
    login: async () => ({
      account: (await account()).slice(0, 100),
      from: /^([\w.:%-]{1,100}) /.exec(env['SSH_CONNECTION'] ?? '')?.[1],
    }),
    write: async (entry) => {
      // A repository can be read on a rescue system without systemd.
      if (!existsSync(files.journal)) return;
      const input = `${printable(JSON.stringify(entry))}\n`;
      await runner.must(['systemd-cat', '--identifier=minime-changes', '--priority=notice'], {
        input,
        timeoutMs,
      });
    },
  };
}

function ownName(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may run under a number that has no name.
    return String(process.getuid?.());
  }
}
