import type { Runner } from '../../../ports/runner.ts';

/** The devices that this host's QEMU can give a VM: some distributions leave many out. Undefined if it does not tell. */
export async function qemuDevices(runner: Runner): Promise<ReadonlySet<string> | undefined> {
  for (const program of ['qemu-system-x86_64', '/usr/libexec/qemu-kvm']) {
    const said = await runner.must([program, '-device', 'help'], { timeoutMs: 30_000 }).catch(() => '');
    const names = [...said.matchAll(/^name "([^"]+)"/gm)].map(([, name = '']) => name);
    if (names.length > 0) return new Set(names);
  }
  return undefined;
}
