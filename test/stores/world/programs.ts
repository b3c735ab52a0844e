import type { HostConfig } from '../../../src/contract/host-api/manifest.ts';
import { clockIn, Life, never } from '../../../src/embedded/world/life.ts';
import { dispatchHandlers } from '../../../src/host/api/peers/handlers.ts';
import type { Host } from '../../../src/host/host.ts';
import { useCopiedDisks, workingFolder } from '../../../src/host/store/mirrors/copiedDisks.ts';
import { FakeHost } from '../../../src/host/testing/fakeHost.ts';
import { engineOf } from './engine.ts';
import { MachineFiles } from './files.ts';
import type { Boot } from './machine.ts';
import { carry } from './network.ts';
import type { World } from './world.ts';

export interface Program {
  host: Host;
  life: Life;
  /** The other hosts that have answered a call of this program. */
  heard: Set<string>;
}

/** Starts the real host program on the machines of a world. */
export class Programs {
  readonly files: MachineFiles;
  readonly #world: World;
  /** This host supplies the ports that the stores do not use. */
  readonly #plain = new FakeHost('/nowhere').host;

  constructor(world: World) {
    this.#world = world;
    this.files = new MachineFiles(world);
  }

  /** Runs `work` in a new program. Rejects if that is killed, or its machine crashes. */
  run<T>(boot: Boot, work: (program: Program) => Promise<T>): Promise<T> {
    const program = this.#start(boot);
    const { life } = program;
    return new Promise<T>((resolve, reject) => {
      if (life.over) reject(new Killed());
      life.onEnd(() => reject(new Killed()));
      work(program).then(resolve, reject);
    }).finally(() => life.end());
  }

  #start(boot: Boot): Program {
    const world = this.#world;
    const plain = this.#plain;
    const { clock } = world;
    const { machine } = boot;
    const life = new Life(boot.life);
    const heard = new Set<string>();
    const folder = this.files.show({ boot, life });
    const host: Host = {
      ...plain,
      clock: clockIn(life, clock, machine.wallClock),
      machine: {
        ...plain.machine,
        identity: async () => ({ ...(await plain.machine.identity()), bootId: boot.id }),
      },
      engine: { ...plain.engine, ...engineOf(world, boot) },
      heartbeats: { heard: async () => [] },
      config: () => (life.over ? never() : Promise.resolve(configOf(world, machine.name))),
      peers: {
        ...plain.peers,
        call: async (to, what, params, options) => {
          if (!world.survivesStep(boot, life)) return await never();
          if (to === machine.name) return await dispatchHandlers(host, to)[what](params);
          const answer = (target: Boot) =>
            this.run(target, (other) => dispatchHandlers(other.host, machine.name)[what](params));
          const timeoutMs = options?.timeoutMs ?? 10_000;
          const result = await life.receive(carry(world, { from: machine, to, what, timeoutMs, answer }));
          heard.add(to);
          return result;
        },
      },
      exclusively: (what, work, waitS = 60) =>
        life.over
          ? never()
          : life.receive(boot.locks.hold(what, life, { clock, waitMs: waitS * 1000 }, work)),
      paths: {
        state: `${folder}/state`,
        run: `${folder}/run`,
        history: `${folder}/state/history`,
        manifest: null,
      },
    };
    if (world.sharesNothing) this.#copyDisks(host, boot);
    return { host, life, heard };
  }

  #copyDisks(host: Host, boot: Boot): void {
    const folderOf = (home: string): string => workingFolder(host, home);
    useCopiedDisks(host, {
      ...host.quorumDisks,
      folderOf,
      mounted: async () =>
        [...boot.mounts].map((home) => ({ home, folder: folderOf(home), source: 'copies', readOnly: false })),
      attach: async (home) => {
        boot.mounts.add(home);
        this.#world.holders.set(home, boot);
      },
      detach: async (home) => void boot.mounts.delete(home),
    });
  }
}

/** The end of a program that did not finish its work. */
export class Killed extends Error {
  constructor() {
    super('The program was killed.');
  }
}

const configOf = ({ names, sharesNothing }: World, nodeName: string): HostConfig => ({
  format: 1,
  clusterId: 'c1',
  clusterName: 'lab',
  nodeName,
  quorumDisks:
    sharesNothing && names.length > 1 ? names.map((home) => ({ home, kind: 'copies', source: '' })) : [],
  fencing: { method: 'sbd-disk', devices: [] },
  dispatch: { port: 2222, hosts: Object.fromEntries(names.map((name) => [name, [`${name}.invalid`]])) },
});
