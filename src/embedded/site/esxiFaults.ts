import type { EmbeddedAction, EmbeddedFault } from '../../contract/console-api/embedded.ts';
import type { EsxiWorld } from '../esxi/esxiWorld.ts';
import type { EsxiHost } from '../esxi/model.ts';

type Action = Extract<EmbeddedAction, { kind: 'esxi' }>;

interface Part {
  isBroken(host: EsxiHost): boolean;
  /** Follows the name of the host. */
  words: string;
  set(esxi: EsxiWorld, host: string, works: boolean): void;
}

const parts: Record<Action['part'], Part> = {
  power: {
    isBroken: ({ power }) => power === 'off',
    words: 'is switched off',
    set: (esxi, host, works) => (works ? esxi.powerOn(host) : esxi.cutPower(host)),
  },
  network: {
    isBroken: ({ connected }) => !connected,
    words: 'has lost its management network',
    set: (esxi, host, connected) => esxi.set(host, { connected }),
  },
  storage: {
    isBroken: ({ mounts }) => mounts.some(({ accessible }) => !accessible),
    words: 'has lost its shared datastore',
    set: (esxi, host, works) => esxi.setStorage(host, works),
  },
  hostd: {
    isBroken: ({ hostdHangs }) => hostdHangs,
    words: 'has a management service (hostd) that hangs',
    set: (esxi, host, works) => esxi.set(host, { hostdHangs: !works }),
  },
};

export const actOnEsxi = (esxi: EsxiWorld, { host, part, works }: Action): void =>
  parts[part].set(esxi, host, works);

export const esxiFaults = (esxi: EsxiWorld): EmbeddedFault[] =>
  [...esxi.hosts.values()].flatMap((host) =>
    (Object.keys(parts) as Action['part'][])
      .filter((part) => parts[part].isBroken(host))
      .map((part) => ({
        id: `esxi-${part}-${host.name}`,
        title: `${host.name} ${parts[part].words}.`,
        host: host.name,
        undo: { kind: 'esxi', host: host.name, part, works: true },
      })),
  );
