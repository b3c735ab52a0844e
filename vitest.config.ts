import { defineConfig } from 'vitest/config';
import { lengthyTests } from './scripts/test/lengthy.ts';
import { isAboutAbandonedFile } from './src/embedded/files/abandonedFiles.ts';
import { engineFlags } from './test/support/engineFlags.ts';
import { TestOrder } from './test/support/order.ts';
import { pageTimeoutMs } from './test/support/pageTimeout.ts';
import { stallLimitS } from './test/support/progress.ts';
import { folderForTests } from './test/support/temporaryFiles.ts';

/**
 * Long enough for a machine that stands still for seconds: tests find what hangs, not what is slow. Vitest's default is
 * one second.
 */
const expect = { poll: { timeout: 30_000 } };

/** The host program runs only on Linux, and these tests of the console check the modes of files. */
const needPosix = [
  'src/host/**',
  'test/health/**',
  'test/released/**',
  'electron/**/{jsonFile,passphraseSecrets,resolve,knownHosts,secretStorage,addressFile}.test.ts',
];

const unitTests = [
  'src/**/*.test.{ts,tsx}',
  'test/scenarios/*.test.ts',
  'test/site-disasters/*.test.ts',
  'test/stores/*.test.ts',
  'test/embedded/*.test.ts',
  'test/support/*.test.ts',
  'test/health/*.test.ts',
  'test/mutations/*.test.ts',
  'test/released/**/*.test.ts',
  'electron/**/*.test.ts',
  'scripts/**/*.test.ts',
];

/** The steps `quick` and `lengthy` each run their part of the project `unit`. Without this variable, it is whole. */
const part = process.env.TEST_PART;

/** A site lies in a temporary folder with one of these prefixes, or in the data folder of a console. */
const foldersOfEmbeddedSites = /minime-(vmware|embedded|esxi|site)-|\/embedded\/clusters\//;

export default defineConfig({
  test: {
    sequence: { sequencer: TestOrder },
    // Only in the folders of embedded sites, whose hosts get killed. Elsewhere, a file that nobody closed is a leak.
    onUnhandledError: (error) => !(isAboutAbandonedFile(error) && foldersOfEmbeddedSites.test(error.message)),
    projects: [
      {
        test: {
          name: 'unit',
          execArgv: engineFlags,
          // Later runs find the transformed files in node_modules, by a hash of their content.
          fsModuleCache: true,
          include: part === 'lengthy' ? [...lengthyTests] : unitTests,
          exclude: [
            '**/*.{sshd,system,slow}.test.ts',
            ...(part === 'quick' ? lengthyTests : []),
            ...(process.platform === 'linux' ? [] : ['**/*.linux.test.ts']),
            ...(process.platform === 'win32' ? needPosix : []),
          ],
          setupFiles: ['test/support/seed.ts', 'test/support/patience.ts'],
          env: { TMPDIR: folderForTests() },
          expect,
          testTimeout: 60_000,
          hookTimeout: 60_000,
          // One for each core; Vitest's default is one less.
          maxWorkers: '100%',
          // Files share their modules: loading them took as long as the tests.
          isolate: false,
        },
      },
      {
        // Need root, mounts, or the tools of QEMU and Pacemaker.
        test: {
          name: 'system',
          include: ['{src,electron,scripts,test}/**/*.system.test.ts'],
          setupFiles: ['test/support/seed.ts', 'test/support/patience.ts', 'test/support/openFiles.ts'],
          env: { TMPDIR: folderForTests() },
          expect,
          testTimeout: 60_000,
          hookTimeout: 60_000,
          maxWorkers: '100%',
          isolate: false,
        },
      },
      {
        // Take long, or run in real time: one file at a time.
        test: {
          name: 'slow',
          include: ['{src,electron,scripts,test}/**/*.slow.test.ts'],
          setupFiles: ['test/support/seed.ts', 'test/support/patience.ts'],
          env: { TMPDIR: folderForTests() },
          expect,
          testTimeout: stallLimitS * 1000,
          hookTimeout: stallLimitS * 1000,
          fileParallelism: false,
        },
      },
      {
        // Against a real sshd on loopback.
        test: {
          name: 'sshd',
          setupFiles: ['test/support/patience.ts'],
          expect,
          include: ['electron/**/*.sshd.test.ts', 'test/sshd/*.sshd.test.ts'],
          // These wait most of the time.
          maxWorkers: 4,
          testTimeout: 60_000,
          hookTimeout: 60_000,
        },
      },
      {
        // Against real hosts; one file at a time, since a host has only one set of cores.
        test: {
          name: 'lab',
          setupFiles: ['test/support/patience.ts', 'test/support/stalls.ts'],
          expect: { poll: { timeout: stallLimitS * 1000 } },
          include: ['test/lab/**/*.lab.test.ts'],
          fileParallelism: false,
          // No limit on the duration: stalls.ts ends what makes no progress.
          testTimeout: 0,
          hookTimeout: 0,
        },
      },
      {
        // Real browser, real main and preload.
        test: {
          name: 'e2e',
          setupFiles: ['test/support/patience.ts'],
          expect: { poll: { timeout: pageTimeoutMs } },
          include: ['test/e2e/**/*.e2e.test.ts'],
          fileParallelism: false,
          testTimeout: 600_000,
          hookTimeout: 600_000,
        },
      },
    ],
  },
});
