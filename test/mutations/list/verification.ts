import type { Mutation } from '../mutation.ts';

/** These changes call a restore point verified although it is damaged. */
export const verification: Mutation[] = [
  {
    name: 'verified-disks',
    promise: 'A verification reads the disks.',
    file: 'src/host/backup/targets/repository/verify.ts',
    from: '!(await succeeds(check))',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/repository/repository.system.test.ts',
      name: 'a repository with overlays, here > does not build on a disk that a verification found damaged',
    },
  },
  {
    name: 'verified-files',
    promise: 'A verification reads the definition and the other files.',
    file: 'src/host/backup/targets/repository/verify.ts',
    from: 'await succeeds(() => readPointFile(point, path, sha256))',
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/targets/vault/assurances.test.ts',
      name: 'a verification finds a damaged definition beside good disks',
    },
  },
  {
    name: 'verified-blocks',
    promise: 'Each block that is read is compared with its hash.',
    file: 'src/host/backup/targets/repository/images/readChecked.ts',
    from: 'if (wrong !== undefined) throw wrongBlock(disk, job',
    to: 'if (false) throw wrongBlock(disk, job',
    caughtBy: {
      file: 'src/host/backup/targets/repository/repository.system.test.ts',
      name: 'a repository with overlays, here > does not build on a disk that a verification found damaged',
    },
  },
  {
    name: 'verified-manifest',
    promise: 'A point with a wrong signature is refused.',
    file: 'src/host/backup/targets/repository/points/manifest.ts',
    from: 'timingSafeEqual(one, other)',
    to: 'true',
    caughtBy: {
      file: 'src/host/backup/targets/repository/points/manifest.test.ts',
      name: 'a manifest > is accepted only as it was signed, and only in the place it was signed for',
    },
  },
  {
    name: 'verified-seal',
    promise: 'A seal with a wrong signature is refused.',
    file: 'src/host/backup/targets/vault/format/signed.ts',
    from: '!timingSafeEqual(line, expected)',
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/vault/format/hostile.test.ts',
      name: 'whoever knows only the public key makes no seal',
    },
  },
  {
    name: 'verified-vault-sample',
    promise: 'The verification of a vault compares the parts that it samples.',
    file: 'src/host/backup/targets/vault/read/openPart.ts',
    from: "hash.digest('hex') !== object.sha256",
    to: 'false',
    caughtBy: {
      file: 'src/host/backup/targets/vault/vault.test.ts',
      name: 'the weekly samples find rot in the data, and the next copy mends it',
    },
  },
  {
    name: 'verified-boot',
    promise: 'A test boot passes only on a sign from the guest.',
    file: 'src/host/backup/restore/kvm/boot/verdict.ts',
    from: 'if (agentAnswers)',
    to: 'if (true)',
    caughtBy: {
      file: 'src/host/backup/restore/kvm/boot/boot.test.ts',
      name: 'a VM in a test boot > has booted if its agent answers or it asks for a login, and has failed if it stops or its agent stays silent',
    },
  },
  {
    name: 'verified-on-page',
    promise: 'The page does not show a damaged point as verified.',
    file: 'src/ui/features/backups/points/timeline/timeLine.ts',
    from: '(verified?.problems.length ?? 0) > 0',
    to: 'false',
    caughtBy: {
      file: 'src/ui/features/backups/points/timeline/timeLine.test.ts',
      name: 'proposes the latest restore point that is not known to be damaged',
    },
  },
  {
    name: 'verified-on-vm-page',
    promise: 'The page of a VM does not call a damaged backup verified.',
    file: 'src/ui/features/vms/losses/VmLosses.tsx',
    from: 'verified?.problems.length === 0',
    to: 'verified !== undefined',
    caughtBy: {
      file: 'src/ui/features/vms/assurances.test.tsx',
      name: 'the page of a VM says "Found damaged" after such a verification',
    },
  },
];
