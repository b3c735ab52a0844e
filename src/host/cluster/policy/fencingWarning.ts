import type { Finding } from '../../../contract/finding.ts';

const never = 'Fencing has never been tested';

/** The warning of the Overview, or that before a drill, which may be the test. */
export function fencingNeverTestedWarning(when: 'never' | 'other-method' | 'before-drill'): Finding {
  const kind = { id: 'fencing-never-tested', severity: 'warning' } as const;
  if (when === 'before-drill') {
    const title = `${never}, so it is not certain that a failover could start.`;
    return { ...kind, title, remedy: 'A real drill tests it, or a fence test.' };
  }
  return {
    ...kind,
    title: when === 'never' ? `${never}.` : `${never} with the method that the cluster uses now.`,
    cause: "Until it is, you can't be sure that VMs restart after a host failure.",
    remedy: 'Run a fence test, on a host whose VMs may go down.',
  };
}
