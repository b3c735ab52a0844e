import { slowMotion } from '../../../test/lab/machines/slowMotion.ts';
import { e2e, type LongSuite, lab } from '../suites.ts';

const backingUp = ['src/host/backup', 'src/host/api/cli/backup'];

export const backupSuites: readonly LongSuite[] = [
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
    name: 'recovery',
    needs: ['lab', 'chromium'],
    runs: [lab('otherHost'), e2e('recovery'), { argv: ['npm', 'run', 'demo:recovery'] }],
    minutes: 7,
    guards: [
      'src/host/linux/libvirt/fit',
      'src/host/linux/libvirt/objects',
      'src/ui/features/backups/recovery',
      'test/lab/recovery',
    ],
  },
  {
    name: 'recovery-cluster',
    needs: ['lab', 'chromium'],
    runs: [e2e('recovery-cluster')],
    minutes: 7,
    guards: ['src/ui/features/backups/recovery', 'test/lab/recovery'],
  },
  {
    name: 'backup',
    needs: ['lab', 'sshd'],
    runs: [lab('backup')],
    minutes: 6,
    guards: [...backingUp, 'test/lab/backup'],
  },
  {
    name: 'backup-disks',
    needs: ['lab'],
    runs: [lab('backupDisks')],
    minutes: 6,
    guards: ['src/host/backup/sources', 'src/host/backup/restore/kvm'],
  },
  {
    name: 'backup-faults',
    needs: ['lab'],
    runs: [lab('backupFaults')],
    minutes: 6,
    guards: ['src/host/backup/images', 'src/host/backup/targets/repository', 'test/lab/chains'],
  },
  {
    name: 'backup-releases',
    needs: ['lab'],
    runs: [lab('backupReleases')],
    minutes: 10,
    guards: ['src/host/backup/targets/remote', 'src/host/backup/targets/repository', 'test/lab/chains'],
  },
  {
    name: 'vault',
    needs: ['system', 'lab', 's3'],
    runs: [lab('vault'), { argv: ['npm', 'run', 'demo:vault'] }],
    minutes: 7,
    guards: ['src/network', 'src/vault', 'src/host/backup/targets/vault', 'test/lab/s3'],
  },
  {
    name: 'vault-cluster',
    needs: ['lab', 's3'],
    runs: [lab('vaultCluster')],
    minutes: 8,
    guards: ['src/host/backup/targets/vault'],
  },
  {
    name: 'esxi-replicas',
    needs: ['system', 'lab'],
    runs: [lab('esxiReplicas')],
    minutes: 6,
    guards: [
      'src/host/backup/replication',
      'src/host/backup/targets/replica',
      'src/host/replicas',
      'src/host/vmware/recovery',
    ],
  },
  {
    name: 'replicas',
    needs: ['lab'],
    runs: [lab('replicas')],
    minutes: 11,
    guards: [
      'src/host/backup/replication',
      'src/host/backup/targets/replica',
      'src/host/replicas',

      'test/lab/replicas',
    ],
  },
  {
    name: 'shared-nothing',
    needs: ['lab'],
    runs: [lab('sharedNothing'), { argv: ['npm', 'run', 'demo:replica'] }],
    minutes: 20,
    guards: ['src/host/disk-copies'],
  },
  {
    name: 'two-hosts',
    needs: ['lab'],
    runs: [lab('twoHosts')],
    minutes: 7,
    guards: ['src/host/disk-copies'],
  },
  {
    name: 'replica-cuts',
    needs: ['lab'],
    runs: [lab('replicaCuts')],
    minutes: 24,
    guards: ['src/host/backup/targets/replica'],
  },
  {
    name: 'self-test',
    needs: ['lab'],
    runs: [lab('selfTest')],
    minutes: 9,
    guards: ['src/host/self-test', 'src/host/linux/self-test'],
  },
  {
    name: 'freezing',
    needs: ['lab'],
    runs: [lab('freezing')],
    minutes: 3,
    guards: ['src/host/backup/sources/libvirt'],
  },
  {
    name: 'guest-files',
    needs: ['lab', 'guestfish'],
    runs: [lab('pointFiles')],
    minutes: 2,
    guards: ['src/host/backup/restore/files'],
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
];
