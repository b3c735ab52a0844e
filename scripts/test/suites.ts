import { slowMotion } from '../../test/lab/machines/slowMotion.ts';

/** What a suite needs from the operating system, besides Node and npm. */
export type Need = 'system' | 'sshd' | 'lab' | 'chromium' | 'guestfish' | 'machines' | 'pyvmomi' | 'vcsim';

/** A command counts as one test. A run of vitest counts its tests. */
export type Run =
  | { argv: readonly string[] }
  | { project: string; files?: readonly string[]; env?: Record<string, string> };

export interface Suite {
  name: string;
  needs: readonly Need[];
  runs: readonly Run[];
}

/** A suite of `npm run test:full`. */
export interface LongSuite extends Suite {
  /** Its duration on two quiet cores. Only used to choose what fits into CI's time. */
  minutes: number;
  /** Folders in which it finds faults that `npm test` would miss. */
  guards: readonly string[];
}

const npx = (...argv: string[]): Run => ({ argv: ['npx', ...argv] });
export const build: Run = { argv: ['node', 'scripts/build.mjs', '--quiet'] };
const lab = (...names: string[]): Run => ({
  project: 'lab',
  files: names.map((name) => `test/lab/${name}.lab.test.ts`),
});
const e2e = (...names: string[]): Run => ({
  project: 'e2e',
  files: names.map((name) => `test/e2e/${name}.e2e.test.ts`),
});

/** Steps of `npm test` that only need the processor. */
export const busySteps: readonly Suite[] = [
  {
    name: 'static',
    needs: [],
    runs: [
      ...['node', 'ui', 'pure'].map((part) => npx('tsc', '-p', `tsconfig.${part}.json`)),
      npx('oxlint', '--type-aware', '--deny-warnings'),
      npx('tsx', 'scripts/lint/check.ts'),
      npx('biome', 'check', '.'),
      npx('knip'),
      build,
    ],
  },
  { name: 'logic', needs: [], runs: [{ project: 'unit' }] },
];

/** Steps of `npm test` that need real time. Nothing runs beside them. */
export const timedSteps: readonly Suite[] = [
  { name: 'system', needs: ['system', 'sshd'], runs: [{ project: 'system' }, { project: 'sshd' }] },
  { name: 'browser', needs: ['chromium'], runs: [e2e('first-minute')] },
  { name: 'hosts', needs: ['lab'], runs: [lab('journey')] },
];

/** Built while the busy steps run. */
export const labImage: Run = npx('tsx', 'test/lab/cli.ts', 'image');

const deploying = ['electron/console/deploy', 'src/provision', 'resources/host'];
const failingOver = [
  'src/host/kvm/recovery',
  'src/host/recovery',
  'src/host/vm-start',
  'src/host/agent',
  'src/host/linux/pacemaker',
];
const backingUp = ['src/host/backup', 'src/host/api/cli/backup'];

/** `seed`: of the random disasters. */
export const longSuites = (seed: number): LongSuite[] => [
  {
    name: 'random',
    needs: [],
    runs: [
      {
        project: 'unit',
        files: ['test/scenarios/random'],
        env: { MINIME_DISASTERS: '2000', MINIME_SEED: String(seed) },
      },
    ],
    minutes: 6,
    guards: [
      ...failingOver,
      'src/planner',
      'src/embedded',
      'src/host/migration',
      'test/scenarios',
      'src/host/stale-copies',
      'src/host/survey',
      'src/host/history',
      'src/host/policy',
      'src/host/copies',
      'src/util',
    ],
  },
  {
    name: 'vmware-random',
    needs: [],
    runs: [
      {
        project: 'unit',
        files: ['test/scenarios/vmwareRandom'],
        env: { MINIME_DISASTERS: '1500', MINIME_SEED: String(seed) },
      },
    ],
    minutes: 3,
    guards: [
      'src/host/vmware/recovery',
      'src/planner/vmware',
      'src/embedded/esxi',
      'test/esxi-disasters',
      'src/host/recovery',
      'src/host/copies',
    ],
  },
  {
    name: 'slow',
    needs: ['system'],
    runs: [{ project: 'slow' }],
    minutes: 7,
    guards: [
      'src/host/vmware',
      'src/embedded',
      'src/host/kvm/recovery',
      'electron/console/embedded',
      'test/embedded',
      'electron/console/backups',
      'electron/console/failover',
      'electron/console/vms',
      'resources/prometheus',
      'src/host/api/monitoring',
      'test/released',
    ],
  },
  {
    name: 'screens',
    needs: ['chromium'],
    runs: [
      e2e('backup-screens', 'embedded-deployment', 'embedded-screens'),
      e2e('embedded-vmware', 'priorities', 'small-windows', 'vm-list'),
    ],
    minutes: 7,
    guards: ['src/ui', 'test/e2e', 'test/ui'],
  },
  {
    name: 'shells',
    needs: ['chromium'],
    runs: [e2e('electron-first-minute', 'electron-life', 'electron-shell', 'packaging', 'web-shell')],
    minutes: 4,
    guards: [
      'electron/shell',
      'electron/web',
      'electron/main.ts',
      'electron/preload.ts',
      'test/electron-double',
      'electron/console/secrets',
      'electron/console/settings',
      'electron/console/files',
    ],
  },
  {
    name: 'install',
    needs: ['chromium'],
    runs: [e2e('install')],
    minutes: 4,
    guards: [
      'bin',
      'packaging',
      'package.json',
      'scripts/build',
      'scripts/package',
      'scripts/prepare.mjs',
      'scripts/start',
    ],
  },
  {
    name: 'lab',
    needs: ['lab'],
    runs: [lab('lab')],
    minutes: 2,
    guards: ['test/lab/machine', 'test/lab/image', 'test/lab/lab.ts'],
  },
  {
    name: 'lab-guests',
    needs: ['lab'],
    runs: [lab('storageLocks', 'realGuest')],
    minutes: 3,
    guards: ['test/lab/machine', 'test/lab/real-guest', 'test/lab/guests.ts'],
  },
  {
    name: 'vmware',
    needs: ['system', 'lab', 'pyvmomi'],
    runs: [lab('esxi/alone', 'esxi/adapter', 'esxi/inLab')],
    minutes: 5,
    guards: [
      'src/host/adapters/vmware/esxi',
      'src/host/adapters/vmware/ssh',
      'src/host/adapters/vmware/wire',
      'test/lab/esxi',
      'test/lab/real-guest',
    ],
  },
  {
    name: 'demo',
    needs: ['lab'],
    runs: [{ argv: ['npm', 'run', 'demo'] }],
    minutes: 8,
    guards: [
      'src/host/backup/restore/kvm/boot',
      'src/host/backup/restore/kvm',
      'src/host/backup/restore/kvm/served',
      'test/demo',
    ],
  },
  {
    name: 'deployment',
    needs: ['lab'],
    runs: [lab('deployment')],
    minutes: 9,
    guards: [...deploying, 'test/lab/deployment', 'electron/console/clusters', 'electron/console/operations'],
  },
  {
    name: 'single-host',
    needs: ['lab', 'chromium'],
    runs: [e2e('single-host')],
    minutes: 9,
    guards: ['src/host/linux/alone', 'electron/console/deploy/alone'],
  },
  {
    name: 'console',
    needs: ['lab', 'chromium'],
    runs: [e2e('console')],
    minutes: 4,
    guards: [
      'src/ui/features/deploy',
      'src/ui/features/vm-view',
      'electron/console/streams',
      'test/e2e/console',
      'electron/console/inventory',
      'electron/console/prompts',
      'electron/console/ssh',
      'electron/console/support',
      'electron/console/clock.ts',
      'electron/console/core.ts',
      'electron/console/dataFiles.ts',
      'electron/console/dispatch.ts',
      'electron/console/events.ts',
    ],
  },
  {
    name: 'cluster',
    needs: ['lab'],
    runs: [lab('cluster')],
    minutes: 10,
    guards: [
      'src/host/api',
      'src/host/sync',
      'src/host/protection/trials',
      'src/host/quorum-disk',
      'src/host/linux',
      'src/host/backup/schedule',
      'electron/console/sessions',
      'test/lab/host-program',
      'src/host/load',
      'src/host/ports',
      'src/host/run-files',
      'src/host/util',
      'src/host/host.ts',
      'src/host/linuxCommands.ts',
      'src/host/linuxHost.ts',
      'src/host/main.ts',
      'src/host/tools.ts',
      'src/host/vmcl.ts',
    ],
  },
  {
    name: 'failover',
    needs: ['lab'],
    runs: [lab('failover')],
    minutes: 12,
    guards: [
      ...failingOver,
      'src/host/migration',
      'src/host/vm-actions',
      'src/host/notify',
      'src/host/virtual-ips',
      'test/lab/failover',
      'src/host/stale-copies',
      'src/host/survey',
      'src/host/history',
      'electron/console/host-power',
    ],
  },
  {
    name: 'outages',
    needs: ['lab'],
    runs: [lab('outages')],
    minutes: 11,
    guards: [...failingOver, 'src/host/drill', 'src/host/quorum-disk', 'test/lab/failover'],
  },
  {
    name: 'witnesses',
    needs: ['lab'],
    runs: [lab('witnesses')],
    minutes: 15,
    guards: [
      ...failingOver,
      'src/host/linux/heartbeats',
      'src/host/linux/libvirt/needs',
      'resources/host',
      'test/lab/witnesses',
      'src/host/protection',
    ],
  },
  {
    name: 'five-hosts',
    needs: ['lab'],
    runs: [lab('fiveHosts')],
    minutes: 18,
    guards: ['src/host/kvm/recovery'],
  },
  {
    name: 'backup',
    needs: ['lab', 'sshd'],
    runs: [lab('backup')],
    minutes: 6,
    guards: [...backingUp, 'test/lab/backup'],
  },
  {
    name: 'copies',
    needs: ['lab'],
    runs: [lab('copies')],
    minutes: 4,
    guards: ['src/host/copies', 'src/host/backup/restore/kvm', 'src/host/sync', 'src/host/vm-start'],
  },
  {
    name: 'backup-disks',
    needs: ['lab'],
    runs: [lab('backupDisks')],
    minutes: 6,
    guards: ['src/host/backup/sources', 'src/host/backup/restore/kvm'],
  },
  {
    name: 'guest-files',
    needs: ['lab', 'guestfish'],
    runs: [lab('pointFiles')],
    minutes: 2,
    guards: ['src/host/backup/restore/files'],
  },
  {
    name: 'vmware-hosts',
    needs: ['system', 'lab'],
    runs: [lab('vmwareBackups', 'vmwareConsole', 'vmwareFailover')],
    minutes: 17,
    guards: [
      'src/host/vmware',
      'src/host/vmware/hosts',
      'src/host/backup/sources/vmware',
      'src/host/backup/restore/vmware',
      'src/host/adapters',
      'src/host/recovery',
      'electron/console/vmware',
    ],
  },
  {
    name: 'workstation',
    needs: ['system', 'lab'],
    runs: [lab('workstation')],
    minutes: 12,
    guards: ['src/host/adapters/vmware/workstation', 'test/lab/workstation'],
  },
  {
    name: 'vmware-demo',
    needs: ['system', 'lab'],
    runs: [{ argv: ['npm', 'run', 'demo:vmware'] }],
    minutes: 5,
    guards: ['src/vmware', 'src/host/vmware/moves', 'test/demo'],
  },
  {
    name: 'vcsim',
    needs: ['vcsim'],
    runs: [lab('vcsim')],
    minutes: 2,
    guards: ['src/host/adapters/vmware/esxi/api', 'test/lab/vcsim'],
  },
  {
    name: 'update',
    needs: ['system', 'lab', 'sshd'],
    runs: [lab('update', 'updateAlone')],
    minutes: 19,
    guards: [...deploying, 'src/contract', 'test/lab/update'],
  },
  {
    name: 'machines',
    needs: ['machines'],
    runs: [{ ...lab('machines'), env: slowMotion }],
    minutes: 29,
    guards: [
      'src/host/backup/restore/kvm/boot',
      'src/host/backup/restore/kvm/served',
      'src/host/backup/sources/libvirt',
      'test/lab/machines',
    ],
  },
  {
    name: 'debian-12',
    needs: ['lab', 'sshd'],
    runs: [lab('olderRelease')],
    minutes: 2,
    guards: deploying,
  },
];
