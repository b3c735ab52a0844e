import type { FailoverRecord } from '../../src/contract/cluster/failover.ts';

/** The renderer has compiler settings of its own, so its modules are loaded without their types. */
async function ofRenderer<T>(path: string, name: string): Promise<(...args: unknown[]) => T> {
  return (await import(new URL(`../../src/ui/features/${path}`, import.meta.url).href))[name];
}

async function heading(path: string, name: string): Promise<string> {
  const [columns = []] = (await ofRenderer<string[][]>(path, name))([], {});
  return `${columns.join(',')}\r\n`;
}

/** By name: the export of this failover, and the headings of the other exports. */
export const csvExports = async (failover: FailoverRecord): Promise<Record<string, string>> => ({
  failover: (await ofRenderer<{ text: string }>('history/record/exports.ts', 'csvFile'))(failover).text,
  vms: await heading('vms/list/vmLines.ts', 'vmLines'),
  hosts: await heading('hosts/list/hostLines.ts', 'hostLines'),
  history: await heading('history/historyLines.ts', 'historyLines'),
});
