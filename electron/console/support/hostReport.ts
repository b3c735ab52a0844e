import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { type ErrorInfo, toErrorInfo } from '../../../src/contract/errors.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { MiB } from '../../../src/util/units.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import { latestJournalArguments } from '../streams/journal.ts';
import { secretsInCib } from './redact.ts';

export interface HostReport {
  name: string;
  /** What the console knows about the host, which is its last state if it does not answer. */
  view: HostView;
  /** Output of commands, not redacted yet. */
  parts: { title: string; text: string }[];
  /** Never written: they are only looked for in the text. */
  secrets: string[];
  /** Why parts are missing. */
  error?: ErrorInfo;
}

const logLines = 5000;
const timeoutMs = 30_000;
const largestOutput = 8 * MiB;

/** The file, because cibadmin does not answer while Pacemaker is down. */
const cibPath = '/var/lib/pacemaker/cib/cib.xml';

const versionsScript = `for tool in 'node --version' '${hostPaths.node} --version' \
'virsh --version' 'qemu-img --version' 'corosync -v' \
'pacemakerd --version' 'systemctl --version'; do
  if command -v "\${tool%% *}" >/dev/null; then echo "$tool: $($tool 2>&1 | head -n 1)"; fi
done`;

export const nameOf = ({ entry, sections }: HostView): string =>
  sections.system?.nodeName ?? entry.lastKnown?.nodeName ?? entry.address;

/** Never rejects: a support file is needed most when hosts fail. */
export async function reportOf(
  session: Pick<HostSession, 'view' | 'remote'>,
  signal: AbortSignal,
): Promise<HostReport> {
  const view = session.view();
  const report: HostReport = { name: nameOf(view), view, parts: [], secrets: [] };
  try {
    const host = session.remote();
    if (view.entry.embedded === true || view.entry.readOnly === true) {
      const why =
        view.entry.embedded === true ? 'this host is simulated' : 'Minime may only look at this host';
      report.parts.push({ title: 'log', text: `Not included: ${why}.` });
      return report;
    }
    const options = { asRoot: true, signal, timeoutMs, maxOutput: largestOutput };
    const versions = await host.run(['/bin/sh', '-c', versionsScript], options);
    report.parts.push({ title: 'versions', text: versions.stdout });
    // If this fails, the log stays out, since we could not find the passwords in it.
    const cib = await host.readFile(cibPath, { signal, maxBytes: largestOutput });
    report.secrets = cib === null ? [] : secretsInCib(cib.toString());
    const log = await host.run(['journalctl', ...latestJournalArguments(logLines)], options);
    report.parts.push({ title: `log (the last ${logLines} entries)`, text: log.stdout });
  } catch (error) {
    report.error = toErrorInfo(error);
  }
  return report;
}
