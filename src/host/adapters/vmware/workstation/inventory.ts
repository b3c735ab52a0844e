import { isIP } from 'node:net';
import { posix } from 'node:path';
import pMap from 'p-map';
import {
  type VmwareState,
  type VmwareVm,
  vmwareStateSchema,
} from '../../../../contract/vmware/vmwareState.ts';
import { garbled } from '../wire/failures.ts';
import { describe } from './describe.ts';
import type { Files } from './files.ts';
import { type Folder, type Folders, folderOf, type Seen, seenSchema } from './folders.ts';
import { factsOf, loadOf, type MachineFacts } from './load.ts';
import { hashOf, idMark } from './marks.ts';
import type { Remote } from './remote.ts';
import { type Release, releaseOf, runningVms, vmrun } from './vmrun.ts';

/** Each question starts a `vmrun`, and waits for the guest. */
const toolsCheck = { everyMs: 15_000, waitS: 4 };

type Tools = Pick<VmwareVm, 'hasTools' | 'toolsUnconfirmed'>;

/** Puts the state of a host together from `vmrun`, `/proc` and the files of its VMs. */
export class Inventory {
  readonly #remote: Remote;
  readonly #files: Files;
  readonly #folders: Folders;
  /** By `.vmx`. */
  #described = new Map<string, VmwareVm>();
  readonly #tools = new Map<string, { at: number; tools: Tools; hangs: boolean }>();
  #last: { facts: MachineFacts; release: Release; state: VmwareState; text: string } | undefined;

  constructor(remote: Remote, files: Files, folders: Folders) {
    this.#remote = remote;
    this.#files = files;
    this.#folders = folders;
  }

  async state(): Promise<VmwareState> {
    const remote = this.#remote;
    const [facts, folders, running] = await Promise.all([
      factsOf(remote),
      this.#folders.all(),
      this.#running(),
    ]);
    const last = this.#last;
    const release = last?.facts.vmrun === facts.vmrun ? last.release : await releaseOf(remote);
    const state = {
      product: 'VMware Workstation',
      ...release,
      freeLicence: false,
      maintenance: false,
      bootedAt: facts.bootedAt * 1000,
      ...loadOf(facts, last?.facts),
      // VMs go by their path, so a folder is the same only at the same place.
      datastores: folders.map(({ path, capacity, free, marks }) => ({
        id: hashOf(`${idMark(marks, remote.name)} ${path}`),
        name: posix.basename(path),
        path,
        capacity,
        free,
        type: 'folder',
        accessible: true,
      })),
      networks: ['bridged', 'nat', 'hostonly', ...facts.networks.flatMap((name) => [name, `/dev/${name}`])],
      vms: await this.#vmsIn(folders, running),
    };
    const text = JSON.stringify(state);
    const checked = last?.text === text ? last.state : vmwareStateSchema.safeParse(state).data;
    if (checked === undefined) throw garbled(remote.name, 'It has too many VMs, or a path is too long.');
    this.#last = { facts, release, state: checked, text };
    return checked;
  }

  async #running(): Promise<Seen[]> {
    const stat = (path: string): Promise<Seen> =>
      this.#remote.value(seenSchema, 'vm', [path], { what: `look at ${path}` });
    return await Promise.all((await runningVms(this.#remote)).map(stat));
  }

  async #vmsIn(folders: readonly Folder[], running: readonly Seen[]): Promise<VmwareVm[]> {
    const isOn = new Set(running.map(({ vmx }) => vmx));
    for (const vmx of this.#tools.keys()) if (!isOn.has(vmx)) this.#tools.delete(vmx);
    const all = new Map([...folders.flatMap(({ vms }) => vms), ...running].map((seen) => [seen.vmx, seen]));
    const described = new Map<string, VmwareVm>();
    let again: Promise<Seen[]> | undefined;
    const readVm = async (seen: Seen): Promise<VmwareVm[]> => {
      const { vmx, stamp } = seen;
      const folder = folderOf(folders, vmx);
      const runsHere = async (): Promise<boolean> =>
        (await (again ??= this.#running())).some((each) => each.vmx === vmx);
      if (
        folder !== undefined &&
        !(await this.#folders.has(folder, seen, isOn.has(vmx) ? runsHere : undefined))
      )
        return [];
      const known = this.#described.get(vmx);
      const vm =
        known?.changeVersion === stamp ? known : await describe(this.#remote, this.#files, vmx, stamp);
      if (vm.valid) described.set(vmx, vm);
      if (isOn.has(vmx)) return [{ ...vm, power: 'on', ...(await this.#toolsOf(vmx)) }];
      // So a backup notices a start on another host, which writes the `.vmx`.
      return [{ ...vm, disks: vm.disks.map((disk) => ({ ...disk, changeId: stamp })) }];
    };
    const vms = (await pMap([...all.values()], readVm, { concurrency: 32 })).flat();
    this.#described = described;
    return vms.sort((one, other) => (one.vmx < other.vmx ? -1 : 1));
  }

  async #toolsOf(vmx: string): Promise<Tools> {
    const known = this.#tools.get(vmx);
    const at = performance.now();
    // A `vmrun` that hangs stays, so they must not pile up.
    if (known !== undefined && at - known.at < toolsCheck.everyMs * (known.hangs ? 240 : 1))
      return known.tools;
    const { code, said } = await vmrun(this.#remote, toolsCheck.waitS, 'checkToolsState', vmx);
    let tools: Tools =
      code === null && known !== undefined ? known.tools : { hasTools: /^running$/m.test(said) };
    let hangs = code === null;
    // That is said both of a guest that boots and of some whose Tools work. Only Tools that run publish an address.
    if (/^installed$/m.test(said)) {
      const address = await vmrun(this.#remote, toolsCheck.waitS, 'readVariable', vmx, 'guestVar', 'ip');
      hangs ||= address.code === null;
      tools =
        isIP(address.said.trim()) === 0 ? { hasTools: true, toolsUnconfirmed: true } : { hasTools: true };
    }
    this.#tools.set(vmx, { at, tools, hangs });
    return tools;
  }
}
