import type { StepResult } from '../../../contract/host-api/selfTest.ts';
import { readResult, type SelfTestResult } from '../../cluster/run-files/selfTest.ts';
import type { Host } from '../../host.ts';
import { readIfExists } from '../../util/filesIfThere.ts';
import { anonymous } from './anonymous.ts';
import { siteNames } from './siteNames.ts';

interface Ended {
  /** From when the test began, so that an update during the test brings another. */
  fingerprint: string;
  steps: StepResult[];
  hasKvm?: boolean | undefined;
}

export async function resultOf(host: Host, { fingerprint, steps, hasKvm }: Ended): Promise<SelfTestResult> {
  const names = await siteNames(host);
  const hide = (text: string | undefined): string | undefined => text && anonymous(text, names);
  const denials = await host.machine.denials(
    steps.reduce((sum, { milliseconds }) => sum + milliseconds, 5000),
  );
  // A step that is skipped has not disproved its last failure.
  const before = (await readResult(host).catch(() => undefined))?.failed ?? [];
  return {
    format: 1,
    fingerprint,
    failed: steps
      .flatMap((one) => (one.outcome === 'skipped' ? before.filter(({ step }) => step === one.step) : one))
      .filter(({ outcome }) => outcome === 'failed'),
    report: {
      at: host.clock.now(),
      system: await systemOf(host, hasKvm),
      steps: steps.map((step) => ({ ...step, cause: hide(step.cause), remedy: hide(step.remedy) })),
      denials: denials.map(({ by, line }) => `${by}: ${hide(line)}`),
    },
  };
}

async function systemOf(host: Host, hasKvm: boolean | undefined): Promise<Record<string, string>> {
  const { distribution, kernel } = await host.machine.identity();
  const mode = (path: string, words: Record<string, string>): Promise<string> =>
    readIfExists(path).then(
      (text = '') => words[text.trim()] ?? 'off',
      () => 'unknown',
    );
  return {
    Minime: host.version,
    distribution: `${distribution.id} ${distribution.version}`.trim(),
    kernel: `${kernel} ${process.arch}`,
    hypervisor: await host.hypervisor.version().catch(() => 'unknown'),
    Node: process.versions.node,
    KVM: hasKvm === undefined ? 'unknown' : hasKvm ? 'works' : 'does not work, so the test VM was emulated',
    SELinux: await mode('/sys/fs/selinux/enforce', { 0: 'permissive', 1: 'enforcing' }),
    AppArmor: await mode('/sys/module/apparmor/parameters/enabled', { Y: 'on' }),
    FIPS: await mode('/proc/sys/crypto/fips_enabled', { 1: 'on' }),
  };
}
