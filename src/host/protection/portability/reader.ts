import { MinimeError } from '../../../contract/errors.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { readFolderLocks } from '../../cluster/run-files/folderLocks.ts';
import { configIfGood, type Host, nodeNameOf } from '../../host.ts';
import { replicaTroubles } from '../../replicas/status.ts';
import type { PortabilityView } from './findings.ts';
import { composeFacts, type PeerFacts, parseFacts } from './peerFacts.ts';
import { foldersOnNetwork } from './sharedFolders.ts';

/** What peers publish changes when an admin adds a bridge, not every second. */
const factsForMs = 60_000;

/** What is known about this host and its peers that decides where a VM can start. */
export class PortabilityReader {
  readonly #host: Host;
  /** `at`: by `clock.elapsed`, so that a clock that is set back does not keep them for longer. */
  #facts: { at: number; peers: Promise<Map<string, PeerFacts>> } | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  async view(): Promise<PortabilityView> {
    const [mounts, config, name, all, locks] = await Promise.all([
      this.#host.machine.mounts(),
      configIfGood(this.#host),
      nodeNameOf(this.#host),
      this.#allFacts(),
      readFolderLocks(this.#host),
    ]);
    const peers = new Map([...all].filter(([node]) => node !== name));
    return {
      host: name,
      mounts,
      sharedFolders: config?.sharedFolders ?? [],
      peers,
      own: all.get(name),
      locks,
      isAlone: isAlone(config),
      replicas: await replicaTroubles(this.#host),
    };
  }

  async #allFacts(): Promise<Map<string, PeerFacts>> {
    const now = this.#host.clock.elapsed();
    if (this.#facts === undefined || now - this.#facts.at > factsForMs) {
      this.#facts = { at: now, peers: this.#readFacts() };
    }
    return await this.#facts.peers;
  }

  async #readFacts(): Promise<Map<string, PeerFacts>> {
    try {
      return parseFacts(await this.#host.engine.published());
    } catch (error) {
      // This host has no cluster yet, so there are no peers to compare with.
      if (error instanceof MinimeError) return new Map();
      throw error;
    }
  }
}

/** Publishes what the peers need to know about this host. Writes to the cluster only if something changed. */
export async function publishFacts(host: Host): Promise<void> {
  const [hypervisor, network] = await Promise.all([host.hypervisor.facts(), host.machine.networkCards()]);
  const folders = await foldersOnNetwork(host);
  await host.engine.publish(JSON.stringify(composeFacts(hypervisor, network, folders)));
}
