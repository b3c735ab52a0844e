import { run } from './command.ts';
import type { Lab } from './lab.ts';
import { rootDirectory } from './names.ts';

const mostLines = 200;

/**
 * Logs of the hosts' programs and cluster engines since then (Unix milliseconds), to explain a failure. Of a
 * host that is off, it is the end of the whole journal, which shows how it has shut down.
 */
export async function hostLogs(lab: Lab, since: number): Promise<string> {
  const units = ['minime-*', 'pacemaker', 'corosync', 'sbd'].map((unit) => `--unit=${unit}`);
  const from = `--since=@${Math.floor(since / 1000)}`;
  const argv = ['journalctl', '--no-pager', '--output=short-precise', from];
  const texts = await Promise.all(
    lab.hosts.map(async ({ name }) => {
      const { stdout } = await lab
        .run(name, [...argv, ...units])
        .catch(() => run([...argv, `--directory=${rootDirectory(lab.name, name)}/var/log/journal`]));
      return `== ${name}\n${stdout.split('\n').slice(-mostLines).join('\n')}`;
    }),
  );
  return texts.join('\n');
}
