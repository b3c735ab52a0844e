import { agentUnit } from '../hostSystem.ts';
import { available } from '../packages.ts';
import {
  delay,
  fails,
  operands,
  says,
  succeeds,
  type Tool,
  type ToolAnswer,
  type ToolRun,
  valueOf,
} from '../tool.ts';

const unitFolder = '/etc/systemd/system';
const maskFolder = '/run/systemd/system';
/** SBD starts and stops only together with Corosync. */
const withCorosync = 'sbd.service';

/** systemd, limited to the commands that deployment uses. */
export const unitTools: Record<string, Tool> = {
  systemctl: async (run) => {
    const [command = '', ...args] = run.args;
    const units = operands(args);
    switch (command) {
      case 'is-active':
        return states(units, (unit) => (isActive(run, unit) ? 'active' : 'inactive'), 'active');
      case 'is-enabled':
        return states(units, (unit) => enabledState(run, unit), 'enabled');
      case 'enable': {
        for (const unit of units) run.system.enabled.add(unit);
        return args.includes('--now') ? await start(run, units) : succeeds;
      }
      case 'disable':
        for (const unit of units) run.system.enabled.delete(unit);
        if (args.includes('--now')) await stop(run, units);
        return succeeds;
      case 'start':
        return await start(run, units);
      case 'restart':
        await stop(run, units);
        return await start(run, units);
      case 'try-restart':
        return await start(
          run,
          units.filter((unit) => isActive(run, unit)),
        );
      case 'stop':
        await stop(run, units);
        return succeeds;
      case 'mask':
        for (const unit of units) run.system.treeOf(maskFolder).put(`${maskFolder}/${unit}`, {});
        return succeeds;
      case 'unmask':
        for (const unit of units) run.system.treeOf(maskFolder).remove(`${maskFolder}/${unit}`);
        return succeeds;
      case 'daemon-reload':
      case 'reset-failed':
      // Deployment lists only jobs in progress and failed units, and there are none.
      case 'list-units':
        return succeeds;
      case 'status':
        return says(
          units.map((unit) => `${unit}: ${isActive(run, unit) ? 'active' : 'inactive'}\n`).join(''),
        );
      case 'show':
        return shown(run, args, units);
      default:
        return fails(`systemctl ${command}: an embedded host cannot do that`);
    }
  },
};

function states(units: readonly string[], stateOf: (unit: string) => string, wanted: string): ToolAnswer {
  const all = units.map(stateOf);
  return says(`${all.join('\n')}\n`, all.every((state) => state === wanted) ? 0 : 3);
}

function isActive({ system, boot }: ToolRun, unit: string): boolean {
  return system.activeIn(boot).has(unit);
}

function enabledState(run: ToolRun, unit: string): string {
  if (!isThere(run, unit)) return 'not-found';
  return run.system.enabled.has(unit) ? 'enabled' : 'disabled';
}

/** True if a package contains the unit or deployment has written it. */
function isThere({ system }: ToolRun, unit: string): boolean {
  const packaged = [...system.packages].some((name) => available[name]?.units.includes(unit) === true);
  const template = unit.replace(/@.*\./, '@.');
  return packaged || unit === 'libvirtd.service' || system.at(`${unitFolder}/${template}`) !== undefined;
}

async function start(run: ToolRun, units: readonly string[]): Promise<ToolAnswer> {
  const { system, boot, cluster } = run;
  for (const unit of units) {
    if (!isThere(run, unit)) return fails(`Failed to start ${unit}: Unit ${unit} not found.`, 5);
    if (system.at(`${maskFolder}/${unit}`) !== undefined) {
      return fails(`Failed to start ${unit}: Unit ${unit} is masked.`);
    }
    if (unit === 'corosync.service') {
      const refusal = run.bare.refusal(boot.host);
      if (refusal !== null) return fails(`Job for ${unit} failed: ${refusal}`);
    }
    system.activeIn(boot).set(unit, cluster.options.clock.now());
    if (unit === 'corosync.service' && system.enabled.has(withCorosync)) {
      system.activeIn(boot).set(withCorosync, cluster.options.clock.now());
    }
    if (unit === agentUnit) cluster.agents.start(boot);
    if (unit !== 'pacemaker.service') continue;
    await delay(run, cluster.options.timing.engineStartMs);
    cluster.startEngine(boot);
  }
  return succeeds;
}

async function stop({ system, boot, cluster }: ToolRun, units: readonly string[]): Promise<void> {
  for (const unit of units) {
    system.activeIn(boot).delete(unit);
    if (unit === 'corosync.service') system.activeIn(boot).delete(withCorosync);
    if (unit === agentUnit) await cluster.agents.stop(boot);
    if (unit === 'pacemaker.service') await cluster.stopEngine(boot);
  }
}

function shown(run: ToolRun, args: readonly string[], units: readonly string[]): ToolAnswer {
  const { system, boot } = run;
  const properties = (valueOf(args, '--property') ?? '').split(',');
  const valueFor = (property: string, unit: string): string => {
    const since = system.activeIn(boot).get(unit);
    const values: Record<string, string> = {
      LoadState: isThere(run, unit) ? 'loaded' : 'not-found',
      NeedDaemonReload: 'no',
      ActiveState: since === undefined ? 'inactive' : 'active',
      // In microseconds since boot.
      ActiveEnterTimestampMonotonic: String(since === undefined ? 0 : Math.round((since - boot.at) * 1000)),
      // A property of systemd itself, queried without a unit. 0: systemd does not use the watchdog.
      RuntimeWatchdogUSec: '0',
    };
    return values[property] ?? '';
  };
  const plain = args.includes('--value');
  return says(
    (units.length === 0 ? [''] : units)
      .map((unit) =>
        properties.map((property) => `${plain ? '' : `${property}=`}${valueFor(property, unit)}\n`).join(''),
      )
      .join('\n'),
  );
}
