import { MinimeError } from '../../../../contract/errors.ts';
import { driverOff, startDriver } from '../../../../provision/libvirtDaemons.ts';
import type { RunResult } from '../../../ports/runner.ts';
import { toolFailed } from '../runner/childRunner.ts';

/** The error of a virsh command that libvirt has answered. */
export function virshFailure(argv: readonly string[], result: RunResult): MinimeError {
  const failure = toolFailed(argv, result);
  const daemon = driverOff.exec(result.stderr)?.[1];
  if (daemon === undefined) return failure;
  return new MinimeError({
    ...failure.info,
    message: `libvirt's ${daemon} is off on this host.`,
    remedy: `Start it: ${startDriver(daemon)}.`,
  });
}

/**
 * The error of a failed virsh command for a domain, with QEMU's own message as the reason. virsh prints one
 * `error:` line with what failed and another with the reason. QEMU's message may span several lines.
 */
export function domainFailure(argv: readonly string[], result: RunResult): MinimeError {
  const reason = reasonOf(result.stderr);
  const { info } = virshFailure(argv, result);
  return new MinimeError(reason === '' ? info : { ...info, message: reason });
}

export function reasonOf(stderr: string): string {
  const errors = stderr
    .trim()
    .split(/^error: /m)
    .map((each) => each.trim())
    .filter((each) => each !== '');
  const reason = (errors.length > 1 ? errors.slice(1) : errors).join(' ');
  return (
    reason
      .replace(/^(internal error|operation failed|unsupported configuration): /, '')
      .replace(/(process exited while connecting to monitor|qemu unexpectedly closed the monitor): /, '')
      // The QEMU option that caused the error, which may be a page of JSON.
      .replace(/ -[a-z]+ \{.*\}: /, ' ')
      .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z /g, '')
      .replace(/([^.:?!])\s*\n\s*/g, '$1. ')
      .replace(/\s*\n\s*/g, ' ')
      .slice(0, 600)
  );
}
