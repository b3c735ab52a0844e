import { describe, expect, test } from 'vitest';
import { HOST_PROTOCOL } from '../../../src/contract/host-api/hostProtocol.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import type { LabCluster } from './labCluster.ts';
import { ServeClient } from './serveClient.ts';

const libvirtSockets = ['libvirtd.socket', 'libvirtd-ro.socket', 'libvirtd-admin.socket'];

/** Faults of a host that do not affect the cluster. Uses n3. */
export function hostTests(cluster: () => LabCluster): void {
  const client = () => cluster().clients.n3;
  const run = (...argv: string[]) => cluster().run('n3', ...argv);

  describe.concurrent('a host', () => {
    test('reports its protocol to consoles of any version', { concurrent: false }, async () => {
      for (const protocol of [HOST_PROTOCOL - 1, HOST_PROTOCOL, HOST_PROTOCOL + 1]) {
        const hello = await client().call('hello', { protocol, consoleVersion: '1' });
        expect(hello).toMatchObject({ host: 'n3', protocol: HOST_PROTOCOL });
      }
    });

    test('is understood even if its shell first prints 8 MB of noise', { concurrent: false }, async ({
      onTestFinished,
    }) => {
      await cluster().sh('n3', 'cp /root/.bashrc /root/bashrc.good 2>/dev/null; true');
      const restore =
        'if [ -e /root/bashrc.good ]; then mv /root/bashrc.good /root/.bashrc; else rm /root/.bashrc; fi';
      onTestFinished(async () => void (await cluster().sh('n3', restore)));
      await cluster().sh('n3', 'echo "head -c 8000000 /dev/zero; echo; echo hello" >/root/.bashrc');
      const connection = await cluster().admin.connect('n3', 'root');
      onTestFinished(() => connection.disconnect());
      const noisy = await ServeClient.open(connection);
      await noisy.subscribe();
      expect(noisy.seen.system?.hostname).toBe('n3');
      noisy.close();
    });

    test('finds its files as deployed, or reports what has changed', { concurrent: false }, async ({
      onTestFinished,
    }) => {
      expect(await client().call('manifest.verify', {})).toMatchObject({ problems: [] });
      await run('chmod', '644', hostPaths.hostConfig);
      onTestFinished(async () => void (await run('chmod', '600', hostPaths.hostConfig)));
      const { problems } = await client().call('manifest.verify', {});
      expect(problems).toMatchObject([{ id: 'file-mode', subject: hostPaths.hostConfig }]);
    });

    test('with a stopped libvirt shows its VMs as unknown, and finds them again', {
      concurrent: false,
    }, async () => {
      const { lab } = cluster();
      await lab.addVm('n3', { name: 'quiet' });
      const vm = () => client().seen.vms?.vms.find(({ name }) => name === 'quiet')?.state;
      await client().until('the VM is there', () => vm() === 'shut-off');
      // Stop the sockets first: otherwise the next connection would start the service again.
      await run('systemctl', 'stop', ...libvirtSockets);
      await run('systemctl', 'stop', 'libvirtd.service');
      await client().until(
        'libvirt is gone',
        ({ system }) => system?.hypervisor.reachable === false && vm() === 'unknown',
      );
      expect(client().seen.system?.problems.map(({ id }) => id)).toContain('hypervisor-unreachable');
      expect(await client().call('sync', {})).toMatchObject({
        removed: 0,
        problems: [{ id: 'sync-failed' }],
      });
      // Starts only the service, which brings its sockets along. If both were started together, the sockets
      // would find the service running and fail.
      await run('systemctl', 'start', 'libvirtd.service');
      await client().until(
        'libvirt is back',
        ({ system }) => system?.hypervisor.reachable === true && vm() === 'shut-off',
      );
    });

    test('reports which part of its corosync.conf is invalid', { concurrent: false }, async ({
      onTestFinished,
    }) => {
      const path = '/etc/corosync/corosync.conf';
      const lines = Number(await cluster().sh('n3', 'wc -l <"$1"', path));
      await cluster().sh('n3', 'cp -p "$1" /root/good.conf; echo nonsense >>"$1"', path);
      onTestFinished(async () => void (await run('mv', '/root/good.conf', path)));
      const { sections } = await cluster().status('n3');
      expect(sections.cluster?.engine).toBe('running');
      const problem = sections.cluster?.problems.find(({ id }) => id === 'corosync-conf-unparsable');
      expect(problem?.cause).toContain(`Line ${lines + 1}:`);
    });

    test('does not mount a quorum disk that another host holds', { concurrent: false }, async () => {
      const { lab } = cluster();
      const result = await lab.run('n1', ['vmcl', 'disk', 'mount', 'n3']);
      expect(result.exitCode).toBe(4);
      expect(result.stderr).toContain('n3 is using it');
      expect((await lab.run('n1', ['vmcl', 'disk', 'check', 'n3'])).exitCode).toBe(3);
      expect((await lab.run('n3', ['vmcl', 'disk', 'check', 'n3'])).exitCode).toBe(0);
    });
  });
}
