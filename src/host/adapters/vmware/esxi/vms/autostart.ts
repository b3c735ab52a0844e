import type { AutostartEntry } from '../../../../../contract/vmware/vmwareState.ts';
import { fittedEntry } from '../../../../../vmware/autostart.ts';
import { failure } from '../../wire/failures.ts';
import type { Properties } from '../api/properties.ts';
import { vimCmd } from '../shell/tools.ts';
import { argument, type Context, change, vmOf } from './context.ts';

async function autostartList({ inventory }: Context): Promise<Properties<'HostSystem'>['config.autoStart']> {
  inventory.doubt();
  await inventory.state();
  const [host] = inventory.objects.HostSystem.values();
  return host?.['config.autoStart'] ?? { isEnabled: false, entries: [] };
}

function updateCommand(id: string, on: boolean, entry: AutostartEntry): string {
  const words = [
    argument(id),
    on ? 'powerOn' : 'none',
    String(entry.startDelay),
    String(entry.startOrder),
    argument(entry.stopAction),
    String(entry.stopDelay),
    argument(entry.waitForHeartbeat),
  ];
  // Otherwise `vim-cmd` takes -1 for an option.
  if (words.some((word) => word.startsWith('-'))) words.unshift('--');
  return vimCmd('hostsvc/autostartmanager/update_autostartentry', ...words);
}

/** ESXi spells actions in either case, and renumbers the order. */
const essenceOf = ({ startDelay, stopAction, stopDelay, waitForHeartbeat }: AutostartEntry): string =>
  [startDelay, stopAction, stopDelay, waitForHeartbeat].join().toLowerCase();

export async function setAutostart(
  context: Context,
  id: string,
  on: boolean,
  wanted?: AutostartEntry,
): Promise<void> {
  const { name } = await vmOf(context, id);
  const { isEnabled, entries } = await autostartList(context);
  const own = entries.find(({ vm }) => vm === id);
  const others = entries.filter(({ vm }) => vm !== id);
  if (on && !isEnabled && others.some(({ starts }) => starts))
    throw failure(
      'conflict',
      `Autostart is switched off on ${context.name}, and switching it on for ${name} would also start other VMs.`,
      'Set autostart in the Host Client.',
    );
  const entry = fittedEntry(
    wanted ?? own?.entry,
    others.map((other) => ({ autostartEntry: other.entry })),
  );
  const commands: string[] = [];
  if (wanted !== undefined || on !== (own?.starts === true)) commands.push(updateCommand(id, on, entry));
  if (on && !isEnabled) commands.push(vimCmd('hostsvc/autostartmanager/enable_autostart', 'true'));
  if (commands.length > 0)
    await change(context, `set the autostart of ${name}`, commands.join(' && '), async () => {
      const list = await autostartList(context);
      const now = list.entries.find(({ vm }) => vm === id);
      if (now === undefined) return !on && (wanted === undefined || /^none$/i.test(wanted.stopAction));
      const isWhole = wanted === undefined || essenceOf(now.entry) === essenceOf(wanted);
      return now.starts === on && (list.isEnabled || !on) && isWhole;
    });
  // Also if nothing was left to do: an earlier call may have been cut off before this.
  await context.settings.save();
}
