import { describe, expect, it } from 'vitest';
import { parseCapabilities } from '../../adapters/linux/libvirt/capabilities.ts';
import type { VmRecord, VmSpec } from '../../ports/hypervisor.ts';
import { composeFacts, type PeerFacts, parseFacts } from '../../protection/portability/peerFacts.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import { liveFitness } from './fitness.ts';

it('keeps a VM with devices of its host where it is, although it could start elsewhere', () => {
  const hostDevices = [{ name: 'PCI device 0000:03:00.0', replaceable: true }];
  const vm: VmRecord = {
    ...{ uuid: 'a', name: 'a', state: 'running', persistent: true, autostart: false },
    ...{ spec: { ...plainSpec, hostDevices }, definitionHash: '' },
  };
  const view = { host: 'n1', mounts: [], sharedFolders: [], peers: new Map(), own: undefined };
  expect(liveFitness(vm, view)).toEqual({
    unmovable: 'It has a device of its host: PCI device 0000:03:00.0',
    excluded: [],
  });
});

describe('a VM with the CPU of its host', () => {
  /** What a host publishes. `name`: the model and the features that its libvirt finds. */
  function published(name: string, cpuinfo: string): PeerFacts {
    const [model, ...more] = name.split(' ');
    const features = more.map((feature) => `<feature name='${feature}'/>`).join('');
    const cpu = `<cpu><arch>x86_64</arch><model>${model}</model>${features}</cpu>`;
    const found = parseCapabilities(`<capabilities><host>${cpu}</host></capabilities>`, cpuinfo);
    const hypervisor = { ...found, acceleration: true, machines: [plainSpec.machine], networks: [] };
    const text = JSON.stringify(composeFacts(hypervisor, { bridges: [], cards: [] }));
    return parseFacts(new Map([['n', text]])).get('n') as PeerFacts;
  }
  const x86 = (vendor: string, family: number, model: number, flags: string): string =>
    `processor\t: 0\nvendor_id\t: ${vendor}\ncpu family\t: ${family}\nmodel\t\t: ${model}\nmodel name\t: Any\n` +
    `flags\t\t: fpu sse2 avx2 ${flags}\nvmx flags\t: ept\n\n`;
  const intel = (name: string, model: number, flags = '') =>
    published(name, x86('GenuineIntel', 6, model, flags));
  const amd = (name: string, family: number, model: number, flags = '') =>
    published(name, x86('AuthenticAMD', family, model, flags));
  const arm = (features: string) =>
    published('Neoverse-N1', `Features\t: fp ${features}\nCPU implementer\t: 0x41\nCPU part\t: 0xd0c\n`);

  const refusal = (own: PeerFacts, other: PeerFacts, mode: VmSpec['cpu']['mode'] = 'host-passthrough') => {
    const spec = { ...plainSpec, accelerated: true, cpu: { mode } };
    const vm = { uuid: 'a', name: 'a', state: 'running', persistent: true, spec } as VmRecord;
    const view = { host: 'n1', mounts: [], sharedFolders: [], peers: new Map([['n2', other]]), own };
    const { unmovable, excluded } = liveFitness(vm, view);
    return unmovable ?? excluded[0]?.reason;
  };

  const gold6130 = intel('Skylake-Server-IBRS', 85, 'md_clear ssbd invpcid_single hwp monitor');
  const oldMicrocode = intel('Skylake-Server-IBRS', 85);
  const earlierRelease = (name: string) => published(name, '');

  it.each([
    [
      'a Xeon Gold 6530 and a Bronze 3408U',
      intel('Icelake-Server-v2 amx-tile', 207, 'amx_tile'),
      intel('Icelake-Server-v2', 143),
      'lacks amx_tile',
    ],
    [
      'a Ryzen 9950X and an EPYC 7502',
      amd('EPYC-Rome-v5 avx512f', 26, 68, 'avx512f'),
      amd('EPYC-Rome-v5', 23, 49),
      'lacks avx512f',
    ],
    ['new and old microcode', gold6130, oldMicrocode, 'lacks md_clear, ssbd'],
    [
      'models that differ in an unlisted flag',
      intel('Icelake-Server-v2 amx-fp16', 173),
      intel('Icelake-Server-v2', 143),
      'is another model (GenuineIntel 6/143 instead of GenuineIntel 6/173)',
    ],
    ['two processors of arm64', arm('sha2'), arm(''), 'lacks sha2'],
    ['a host that reports only another name', gold6130, earlierRelease('EPYC'), 'EPYC instead of Skylake'],
  ])('is not migrated between %s', (_case, own, other, reason) => {
    expect(refusal(own, other)).toContain(reason);
    // libvirt checks this mode itself.
    expect(refusal(own, other, 'host-model')).toBeUndefined();
  });

  it.each([
    ['other releases of libvirt and Linux', gold6130, intel('Skylake-Server-v2', 85, 'ssbd md_clear vnmi')],
    ['old and new microcode', oldMicrocode, gold6130],
    ['two models with the same flags', intel('Skylake-Client ss', 94), intel('Skylake-Client ss', 158)],
    ['a host that reports only the same name', gold6130, earlierRelease('Skylake-Server-IBRS')],
  ])('is migrated between %s', (_case, own, other) => {
    expect(refusal(own, other)).toBeUndefined();
  });
});
