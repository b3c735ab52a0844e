import { slowMotion } from '../../../test/lab/machines/slowMotion.ts';
import { likes } from '../../../test/lab/names.ts';
import { e2e, type LongSuite, lab } from '../suites.ts';

const deploying = ['electron/console/deploy', 'src/provision', 'resources/host'];

export const deploymentSuites: readonly LongSuite[] = [
  ...likes.map(
    (like): LongSuite => ({
      name: `like-${like}`,
      needs: ['lab'],
      runs: [{ argv: ['npm', 'run', 'demo', '--', '--like', like] }],
      minutes: 8,
      guards: [...deploying, 'test/lab/like'],
    }),
  ),
  {
    name: 'deployment',
    needs: ['lab'],
    runs: [lab('deployment')],
    minutes: 9,
    guards: [...deploying, 'test/lab/deployment', 'electron/console/clusters', 'electron/console/operations'],
  },
  {
    name: 'members',
    needs: ['lab'],
    runs: [lab('members')],
    minutes: 29,
    guards: ['electron/console/deploy/membership', 'src/host/actions/pause'],
  },
  {
    name: 'firewalls',
    needs: ['lab'],
    runs: [lab('firewalls')],
    minutes: 12,
    guards: [
      'electron/console/deploy/firewall',
      'electron/console/deploy/plan/firewall.ts',
      'electron/console/deploy/preflight',
    ],
  },
  {
    name: 'single-host',
    needs: ['lab', 'chromium'],
    runs: [e2e('single-host')],
    minutes: 9,
    guards: ['src/host/adapters/linux/alone', 'electron/console/deploy/alone'],
  },
  {
    name: 'journeys',
    needs: ['lab', 'chromium'],
    runs: [e2e('journeys')],
    minutes: 12,
    guards: ['src/ui/features/start', 'electron/console/glance', 'electron/console/host-power'],
  },
  {
    name: 'fips',
    needs: ['lab'],
    runs: [lab('fips')],
    minutes: 4,
    guards: ['electron/console/deploy/plan', 'src/host/adapters/linux/ssh'],
  },
  {
    name: 'modular-libvirt',
    needs: ['lab'],
    runs: [lab('modularLibvirt')],
    minutes: 5,
    guards: ['resources/host/systemd', 'src/host/adapters/linux/libvirt/migration', 'test/lab/like'],
  },
  {
    name: 'update',
    needs: ['system', 'lab', 'sshd'],
    runs: [lab('update', 'updateAlone')],
    minutes: 19,
    guards: [...deploying, 'src/contract', 'test/lab/update'],
  },
  {
    name: 'update-older',
    needs: ['system', 'lab', 'sshd'],
    runs: [lab('updateOlder')],
    minutes: 24,
    guards: [...deploying, 'src/contract', 'test/lab/update'],
  },
  {
    name: 'machines-watchdog',
    needs: ['machines'],
    runs: [{ ...lab('machineWatchdog'), env: slowMotion }],
    minutes: 22,
    guards: [
      'src/host/actions/drill',
      'src/host/adapters/linux/machine/starveWatchdog.ts',
      'test/lab/machines',
    ],
  },
  {
    name: 'selinux',
    needs: ['machines'],
    runs: [{ ...lab('selinux'), env: slowMotion }],
    minutes: 17,
    guards: [
      'resources/host/selinux',
      'resources/host/bin/vmcl',
      'electron/console/deploy/plan/confinement',
      'test/lab/selinux',
      'test/lab/machines',
    ],
  },
  {
    name: 'package-managers',
    needs: ['lab'],
    runs: [lab('packageManagers')],
    minutes: 4,
    guards: [
      'electron/console/deploy/distributions',
      'electron/console/deploy/plan/packages',
      'src/provision/findNode.ts',
      'test/lab/package-managers',
    ],
  },
  {
    name: 'own-node',
    needs: ['lab'],
    runs: [lab('ownNode')],
    minutes: 4,
    guards: ['electron/console/deploy/own-node', 'electron/console/deploy/plan/packages'],
  },
  {
    name: 'debian-12',
    needs: ['lab', 'sshd'],
    runs: [lab('olderRelease')],
    minutes: 2,
    guards: deploying,
  },
];
