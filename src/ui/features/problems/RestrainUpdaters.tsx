import { knownUpdaters, updaters } from '../../../contract/host-api/unattendedUpgrades.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.updaters;

/** Shows the files that keep unattended upgrades away from the engine, and writes them on all hosts that need them. */
export function RestrainUpdaters({ cluster }: { cluster: Cluster }) {
  const call = useCall();
  const systems = useConsole((state) => state.sections.system);
  const hosts = cluster.hosts.flatMap(({ name, host }) => {
    if (host?.freshness !== 'live') return [];
    const ids = knownUpdaters(systems[host.id]?.updaters).filter((id) => updaters[id].remedy !== undefined);
    return ids.length === 0 ? [] : [{ name, hostId: host.id, ids }];
  });
  const apply = async () => {
    const results = await Promise.allSettled(
      hosts.map(({ hostId, ids }) => call('hosts.restrainUpdaters', { hostId, updaters: ids })),
    );
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  };
  return (
    <DialogButton text={words.open} size="sm" isOffered={hosts.length > 0}>
      {(close) => (
        <ActionDialog title={words.title} action={words.action} perform={apply} close={close}>
          {[...new Set(hosts.flatMap(({ ids }) => ids))].map((id) => {
            const { effect, path = '', content } = updaters[id].remedy ?? {};
            const names = hosts.filter(({ ids }) => ids.includes(id)).map(({ name }) => name);
            return (
              <div key={id}>
                <p>{effect}</p>
                <p className="mm-dim">{words.file(path, names.join(', '))}</p>
                <pre className="mm-pre mm-update-file" tabIndex={0} aria-label={path}>
                  {content}
                </pre>
              </div>
            );
          })}
          <p>{words.afterwards}</p>
        </ActionDialog>
      )}
    </DialogButton>
  );
}
