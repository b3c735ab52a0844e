import { expect, test } from 'vitest';
import { refusedPatterns } from './patterns.ts';

test.each([
  ['backup/a.ts', 'await host.hypervisor\n  .start(uuid);', 1],
  ['vmware/a.ts', 'await other.register(vmx);', 1],
  ['protection/sync/a.ts', 'await vmware.setAutostart(id, !held);', 1],
  ['protection/sync/a.ts', 'await vmware.setAutostart(id, false); loop.start();', 0],
  ['agent/a.ts', 'await readRunRecord(disk); (await readVmList(host, of))[0].unsaved;', 3],
  ['backup/a.ts', 'sshToPeer(routesToPeer(config, peer)[0]); dispatch?.hosts[peer];', 3],
  ['backup/a.ts', 'bulkRoutes(config, peer); dispatch?.hosts[peer] !== undefined;', 0],
  ['wanted/a.ts', 'await readRunRecord(disk);', 0],
  [
    'agent/a.ts',
    "isMajority(asked); await hasFlag(host, 'copies-current'); ({ ...disk, isWritable: true });",
    3,
  ],
  ['store/a.ts', 'await host.quorumDisks.publish?.(home);', 0],
  ['copies/gate.ts', 'await vmware.start(id);', 0],
  ['vmware/a.ts', 'const c = { ...{ a, b } };', 1],
  ['vmware/a.ts', 'const [a, b] = [x, y];\n[vm.a, vm.b] = [\n x, y];', 2],
  ['vmware/a.ts', 'const [first, second] = [...all].sort();', 0],
  ['backup/replication/a.ts', 'const [a, b] = [x, y];', 1],
  ['protection/sync/a.ts', `  // ${'x'.repeat(106)}\n/** ${'x'.repeat(110)} */\n * ${'x'.repeat(108)}`, 3],
  [
    'protection/sync/a.ts',
    `  // ${'x'.repeat(105)}\n * | ${'x'.repeat(120)} |\nthrow '${'x'.repeat(120)}';`,
    0,
  ],
  ['a.test.ts', "new URL('.', import.meta.url).pathname; const { pathname } = url;", 2],
  ['backup/a.ts', "import { open, rename } from 'node:fs/promises';", 1],
  ['adapters/linux/a.ts', "run(['dd', 'iflag=direct']); run(['test', '-w', path]);", 2],
])('%s with %j has %i problems', (path, source, problems) => {
  expect(refusedPatterns(`src/host/${path}`, source)).toHaveLength(problems);
});

test.each([
  ['hosts/A.tsx', 'cluster.view.alone || point.ofVmware || known.workstation', 3],
  ['hosts/A.tsx', '<NumberInput /><Slider isInputVisible /><input maxLength={8} type="number" />', 4],
  ['load/A.tsx', '<XAxis tickFormatter={(at) => at}\n type="number" />', 0],
  ['hosts/aForm.ts', 'const a = { port: Number(port), size: Number.parseFloat(size) };', 2],
  ['hosts/ADialog.tsx', 'rows.sort((a, b) => Number(a.isOn) - Number(b.isOn));', 0],
  ['vms/rows/a.ts', 'known.workstation', 1],
  ['vmware/hosts/A.tsx', 'known?.workstation', 0],
])('the screen %s with %j has %i problems', (path, source, problems) => {
  expect(refusedPatterns(`src/ui/features/${path}`, source)).toHaveLength(problems);
});
