import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { ScriptedHost } from '../../../electron/console/deploy/testing/scriptedHost.ts';
import { noteProgress } from '../../support/progress.ts';
import { must } from '../command.ts';

const cache = '/var/cache/minime-test/package-managers';
const recipe = ['--variant=essential', '--include=apt,dnf,zypper,rpm,createrepo-c,systemd', 'trixie'];

/** A Debian with apt, dnf, zypper and the repositories of `repositories.sh`. Built on first use. */
export async function ensureRoot(): Promise<string> {
  const script = await readFile(join(import.meta.dirname, 'repositories.sh'), 'utf8');
  const root = join(
    cache,
    createHash('sha256')
      .update(recipe.join() + script)
      .digest('hex')
      .slice(0, 12),
  );
  if (existsSync(root)) return root;
  await mkdir(cache, { recursive: true });
  const building = await mkdtemp(`${root}.`);
  try {
    // In a mount namespace, so that no mount stays behind if it is killed.
    await must([
      'unshare',
      '--mount',
      'mmdebstrap',
      '--verbose',
      '--dpkgopt=force-unsafe-io',
      ...recipe,
      building,
    ]);
    await new ChrootHost(building).sh(script);
    await rename(building, root);
  } finally {
    await must(['rm', '-rf', '--one-file-system', building]);
  }
  return root;
}

/** Runs each command for real, in a chroot without a network. */
export class ChrootHost extends ScriptedHost {
  readonly node = { name: 'n1', hostId: 'n1', remote: this };
  readonly root: string;

  constructor(root: string) {
    super('n1');
    this.root = root;
    const env = { PATH: '/usr/sbin:/usr/bin', LC_ALL: 'C.UTF-8', HOME: '/root', SYSTEMD_OFFLINE: '1' };
    const enter = ['--net', '--pid', '--fork', '--mount-proc', `--root=${root}`];
    this.answer = (argv, { stdin }) =>
      new Promise((resolve) => {
        noteProgress(argv.join(' '));
        const child = execFile('unshare', [...enter, ...argv], { env }, (_, stdout, stderr) =>
          resolve({ code: child.exitCode ?? 128, stdout, stderr }),
        );
        child.stdin?.on('error', () => undefined).end(stdin);
      });
  }

  /** A copy of `root` for one test, whose package managers know these repositories. */
  static async from(root: string, ...repositories: readonly string[]): Promise<ChrootHost> {
    const copy = await mkdtemp(`${root}.`);
    onTestFinished(async () => void (await must(['rm', '-rf', '--one-file-system', copy])));
    // Nothing writes into the files of /usr, so they can be shared.
    await must([
      'sh',
      '-ec',
      'cp -al "$1/usr" "$2"; tar -cC "$1" --exclude=./usr . | tar -xC "$2"',
      'sh',
      root,
      copy,
    ]);
    const host = new ChrootHost(copy);
    await host.sh(`
      mkdir -p /etc/yum.repos.d /etc/zypp/repos.d /etc/dnf/vars
      echo 9 >/etc/dnf/vars/releasever
      echo 'PLATFORM_ID="platform:el9"' | cat /etc/os-release - >/tmp/release; mv /tmp/release /etc/os-release
      # Debian moves rpm's database into the home folder.
      mkdir -p /etc/rpm; echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros
      for name in base ${repositories.join(' ')}; do
        printf '[%s]\\nname=%s\\nbaseurl=file:///srv/%s\\ngpgcheck=0\\nautorefresh=1\\n' $name $name $name >/etc/yum.repos.d/$name.repo
      done
      cp /etc/yum.repos.d/* /etc/zypp/repos.d`);
    await host.addWithRpm('base/filesystem');
    return host;
  }

  async sh(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.exec(['sh', '-ec', script]);
    if (code !== 0) throw new Error(`${script}\nended with ${code}: ${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Installs each REPOSITORY/NAME without dnf or zypper, as the tools do that build images. */
  async addWithRpm(...packages: readonly string[]): Promise<void> {
    await this.sh(
      `rpm --install ${packages.map((one) => `/srv/${one.replace('/', '/noarch/')}-[0-9]*`).join(' ')}`,
    );
  }

  async packages(): Promise<string[]> {
    return (await this.sh("rpm -qa --qf '%{NAME}\\n'")).split('\n').toSorted();
  }
}
