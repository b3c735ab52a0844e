import { type LongSuite, lab } from '../suites.ts';

export const vmwareSuites = (seed: number): LongSuite[] => [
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
      'src/host/vmware/failover',
      'src/planner/vmware',
      'src/embedded/esxi',
      'test/esxi-disasters',
      'src/host/failover/shared',
      'src/host/copies',
      'src/host/store',
      'src/host/wanted',
    ],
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
    name: 'vmware-hosts',
    needs: ['system', 'lab'],
    runs: [lab('vmwareBackups', 'vmwareConsole', 'vmwareFailover', 'vmwareSiteStop')],
    minutes: 20,
    guards: [
      'src/host/vmware',
      'src/host/cluster/vmware-access',
      'src/host/backup/sources/vmware',
      'src/host/backup/restore/vmware',
      'src/host/adapters',
      'src/host/failover/shared',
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
];
