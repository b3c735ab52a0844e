import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';

/**
 * Older agents do not mark their secrets, so the name decides. The path of a script that prints a secret is
 * not a secret.
 */
export function isSecretParameter(name: string): boolean {
  return /(^|_)(passwd|password|secret|secret_key|token|community|snmp_priv_passwd|snmp_auth_passwd)$/.test(
    name,
  );
}

/** Names of the parameters in use whose values must not be shown. */
export function secretParametersOf(spec: DeploymentSpec): ReadonlySet<string> {
  if (spec.fencing.method !== 'agent') return new Set();
  const { shared, perHost } = spec.fencing;
  const names = [shared, ...Object.values(perHost)].flatMap((values) => Object.keys(values));
  return new Set(names.filter(isSecretParameter));
}
