import type { Finding } from '../../../contract/finding.ts';
import type { DeadUplink } from '../../../contract/vm/uplinks.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { firstOf } from '../../../util/words.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { StatusFile } from '../../cluster/run-files/statusFile.ts';
import { readTrials } from '../../cluster/run-files/trials.ts';
import { readUplinks, type UplinkStatus, uplinksFile } from '../../cluster/run-files/uplinks.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { networksOf, type Uplinks } from '../../ports/uplinks.ts';
import { linesOf, Outages } from './outages.ts';

/** A change counts once so many looks in a row have seen it, so a link that flaps for a moment is ignored. */
const steadyLooks = 3;

interface Link {
  /** Set while it counts as dead. */
  cards: string[] | undefined;
  /** How many looks in a row have seen the opposite. */
  against: number;
}

function nextLink({ cards, against }: Link, seen: Link['cards']): Link {
  const isSame = (cards === undefined) === (seen === undefined);
  return isSame || against + 1 >= steadyLooks ? { cards: seen, against: 0 } : { cards, against: against + 1 };
}

/** Finds networks without an uplink, among those of this host's VMs and of the VMs that it has tried. */
export class UplinkWatcher {
  readonly #host: Host;
  readonly #uplinks: Uplinks;
  readonly #self: string;
  readonly #file: StatusFile<UplinkStatus>;
  readonly #outages: Outages;
  #links: Map<string, Link> | undefined;

  constructor(host: Host, uplinks: Uplinks, self: string) {
    this.#host = host;
    this.#uplinks = uplinks;
    this.#self = self;
    this.#file = new StatusFile(host, uplinksFile);
    this.#outages = new Outages(host, 'uplink-lost', self);
  }

  async look(vms: readonly VmRecord[]): Promise<void> {
    const dead = await this.#findDead(vms);
    const running = vms.filter(({ state }) => isActive(state));
    const problems = dead.flatMap((uplink) => {
      const cutOff = running.filter(({ spec }) => networksOf(spec.nics).includes(uplink.network));
      return cutOff.length === 0 ? [] : [noCarrier(this.#self, uplink, cutOff)];
    });
    await this.#file.show({ dead, problems });
    const { begun, ended } = await this.#outages.reconcile(problems);
    for (const one of begun)
      notifyInBackground(this.#host, { kind: 'uplink-lost', title: `${one.title}.`, lines: linesOf(one) });
    for (const network of ended) {
      const title = `No VM on ${this.#self} is cut off by the uplink of ${network} any more.`;
      const isStillDead = dead.some((uplink) => uplink.network === network);
      const lines = isStillDead ? ['It still has no carrier, but no VM that uses it runs there now.'] : [];
      notifyInBackground(this.#host, { kind: 'uplink-back', title, lines });
    }
  }

  async #findDead(vms: readonly VmRecord[]): Promise<DeadUplink[]> {
    const before =
      this.#links ??
      new Map(
        (await readUplinks(this.#host)).dead.map(({ network, cards }) => [network, { cards, against: 0 }]),
      );
    const networks = new Set([
      ...vms.flatMap(({ spec }) => networksOf(spec.nics)),
      ...(await readTrials(this.#host)).flatMap((trial) => trial.networks ?? []),
      // Its VMs have left because of it, and must not come back.
      ...[...before].flatMap(([network, { cards }]) => (cards === undefined ? [] : network)),
    ]);
    const links = new Map<string, Link>();
    for (const network of [...networks].sort()) {
      const link = before.get(network) ?? { cards: undefined, against: 0 };
      links.set(network, nextLink(link, await this.#uplinks.deadCards(network)));
    }
    this.#links = links;
    return [...links].flatMap(([network, { cards }]) => (cards === undefined ? [] : [{ network, cards }]));
  }
}

function noCarrier(host: string, { network, cards }: DeadUplink, vms: readonly VmRecord[]): Finding {
  const names = vms.map(({ name }) => name);
  return {
    id: 'uplink-no-carrier',
    severity: 'error',
    host,
    subject: network,
    title: `The uplink of ${network} on ${host} has no carrier`,
    cause: `${firstOf(names, 8)} cannot reach other machines through it.`,
    remedy: `Check the cable and the switch port of ${cards.join(', ')}, or migrate the VMs to another host.`,
    cutOff: vms.map(({ uuid, name }) => ({ uuid, name })),
  };
}
