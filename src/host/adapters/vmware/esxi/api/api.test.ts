import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MinimeError } from '../../../../../contract/errors.ts';
import { vmwareStateSchema } from '../../../../../contract/vmware/vmwareState.ts';
import { children, parseXml, type XmlElement } from '../../../../../util/xml.ts';
import { changedAreas } from './changedAreas.ts';
import { applyUpdate, Inventory } from './inventory.ts';
import { noObjects } from './properties.ts';
import type { Api, Session } from './session.ts';
import { envelope, Fault, field, resultOf } from './soap.ts';
import { absolutePath, stateOf } from './stateOf.ts';

const service = 'The API of esx1';
const soap = (body: string): string => `<s:Envelope xmlns:s="x"><s:Body>${body}</s:Body></s:Envelope>`;
const xml = (inside: string): XmlElement => parseXml(`<returnval>${inside}</returnval>`, 'returnval');
const content = xml('<about><name>VMware ESXi</name><version>7.0.3</version><build>1</build></about>');

const update = (kind: string, type: string, id: string, values: Record<string, string> = {}): string =>
  `<objectSet><kind>${kind}</kind><obj type="${type}">${id}</obj>${Object.entries(values)
    .map(([name, value]) => `<changeSet><name>${name}</name><op>assign</op><val>${value}</val></changeSet>`)
    .join('')}</objectSet>`;
const device = (type: string, inside: string): string =>
  `<VirtualDevice x:type="${type}">${inside}</VirtualDevice>`;
const disk = (controller: number, unit: number, backing: string, inside: string): string =>
  device(
    'VirtualDisk',
    `<key>${controller + 1000 + unit}</key><backing x:type="VirtualDisk${backing}BackingInfo"><fileName>[a] b] w/${unit}.vmdk</fileName>${inside}</backing>
    <controllerKey>${controller}</controllerKey><unitNumber>${unit}</unitNumber><capacityInKB>2</capacityInKB>`,
  );

const host = update('enter', 'HostSystem', 'ha-host', {
  'summary.hardware': '<memorySize>4096</memorySize><cpuMhz>2000</cpuMhz><numCpuCores>4</numCpuCores>',
  'config.autoStart':
    '<defaults><enabled>true</enabled></defaults><powerInfo><key>7</key><startAction>PowerOn</startAction></powerInfo>',
});
const web = update('enter', 'VirtualMachine', '7', {
  name: ' a%2fb 100%25 &amp; $(c)',
  'summary.config.vmPathName': '[a] b] w/w.vmx',
  'runtime.powerState': 'poweredOn',
  'runtime.connectionState': 'connected',
  'runtime.question': `<id>_vmx1</id><text>Moved?</text><message><id>msg.uuid.altered</id></message>
    <choice><choiceInfo><label>button.uuid.movedTheVM</label><summary>I Moved It</summary><key>4</key></choiceInfo></choice>`,
  'config.uuid': '564dbe1b-4552-d6bc-1b4d-4b5f56534db6',
  'config.hardware.device': [
    device(
      'ParaVirtualSCSIController',
      '<key>1000</key><busNumber>1</busNumber><sharedBus>noSharing</sharedBus>',
    ),
    device('VirtualAHCIController', '<key>15000</key><busNumber>0</busNumber>'),
    disk(1000, 10, 'RawDiskMappingVer1', '<compatibilityMode>physicalMode</compatibilityMode>'),
    disk(1000, 2, 'FlatVer2', '<diskMode>independent_persistent</diskMode><keyId><keyId>k</keyId></keyId>'),
    disk(15000, 0, 'FlatVer2', '<sharing>sharingMultiWriter</sharing>'),
    device('VirtualVmxnet3', '<key>4000</key><backing><deviceName>10.0.0.0/24</deviceName></backing>'),
    device('VirtualPCIPassthrough', '<key>13000</key><deviceInfo><label>PCI device 0</label></deviceInfo>'),
  ].join(''),
});
const everything = [
  host,
  update('enter', 'LicenseManager', 'ha-license-manager', {
    licenses: '<one><editionKey>esx.hypervisor.cpuPackageCoreLimited</editionKey></one>',
  }),
  update('enter', 'Datastore', 'nas:/export', {
    summary: '<name>a] b</name><url></url><type>NFS41</type><accessible>false</accessible>',
    host: '<one><mountInfo><path>/vmfs/volumes/643475f9-d1354340</path></mountInfo></one>',
  }),
  update('enter', 'Network', 'HaNetwork-x', { name: '10.0.0.0%2f24' }),
  web,
  update('enter', 'VirtualMachine', '12', {
    'summary.config.vmPathName': '[] /vmfs/volumes/gone/x/x.vmx',
    'runtime.connectionState': 'inaccessible',
  }),
].join('');

function stateFrom(updates: XmlElement | undefined) {
  const objects = noObjects();
  for (const one of children(updates)) applyUpdate(objects, one);
  return stateOf({ service, content }, objects);
}

test('reads names, paths, questions and every kind of disk', () => {
  const folder = '/vmfs/volumes/643475f9-d1354340';
  expect(stateFrom(xml(everything))).toMatchObject({
    freeLicence: true,
    hardwareVersion: 19,
    cpu: { mhz: 8000 },
    networks: ['10.0.0.0/24'],
    datastores: [{ id: '643475f9-d1354340', name: 'a] b', path: folder, type: 'nfs41', accessible: false }],
    vms: [
      {
        id: '7',
        name: ' a/b 100% & $(c)',
        uuid: '1bbe4d56-5245-bcd6-1b4d-4b5f56534db6',
        vmx: `${folder}/w/w.vmx`,
        autostart: true,
        encrypted: true,
        networks: ['10.0.0.0/24'],
        passedDevices: ['PCI device 0'],
        question: { id: '_vmx1', kind: 'msg.uuid.altered', choices: [{ id: '4', label: 'I Moved It' }] },
        disks: [
          { slot: 'sata0:0', shared: true, size: 2048, file: `${folder}/w/0.vmdk` },
          { slot: 'scsi1:2', shared: false, independent: true, kind: 'file' },
          { slot: 'scsi1:10', kind: 'physical-rdm' },
        ],
      },
      { id: '12', valid: false, uuid: '', vmx: '/vmfs/volumes/gone/x/x.vmx', autostart: false },
    ],
  });
  expect(absolutePath([], '[5fa1-c2af] x/x.vmx')).toBe('/vmfs/volumes/5fa1-c2af/x/x.vmx');
});

test('a VM beyond a limit hides no other, and stays valid if it can', () => {
  const many = everything.replace(/<choiceInfo>.*<\/choiceInfo>/, (choice) => choice.repeat(21));
  expect(stateFrom(xml(many)).vms).toMatchObject([
    { valid: true, power: 'on', question: { choices: { length: 20 } } },
    { id: '12' },
  ]);
  const long = everything.replace('w/2.vmdk', 'w'.repeat(5000));
  expect(stateFrom(xml(long)).vms).toMatchObject([{ id: '7', valid: false }, { id: '12' }]);
});

test('a fault does not repeat the password', () => {
  const body = soap(
    '<s:Fault><faultstring>Not a&amp;b1.</faultstring><detail><OddFault/></detail></s:Fault>',
  );
  expect(() => resultOf(service, 'Login', { status: 500, body }, 'a&b1')).toThrow(
    expect.objectContaining({ info: expect.objectContaining({ cause: 'Not ***. (Odd)' }) }),
  );
});

test('an answer without the host is an error, and not a host without VMs', () => {
  expect(() => stateFrom(xml(''))).toThrow('cannot understand');
});

test('a lapsed login is a fault, also within an answer that looks good', () => {
  const missing =
    '<missingSet><path>name</path><fault><fault i:type="NotAuthenticated"/></fault></missingSet>';
  const body = soap(`<MResponse><returnval><objects>${missing}</objects></returnval></MResponse>`);
  expect(() => resultOf(service, 'M', { status: 200, body })).toThrow(
    expect.objectContaining({ type: 'NotAuthenticated' }),
  );
  const fault = soap(
    '<s:Fault><faultstring>No.</faultstring><detail><RestrictedVersionFault/></detail></s:Fault>',
  );
  expect(() => resultOf(service, 'M', { status: 500, body: fault })).toThrow(
    expect.objectContaining({ kind: 'not-permitted' }),
  );
  expect(() => resultOf(service, 'M', { status: 200, body: '<html>Welcome</html>' })).toThrow(
    'cannot understand',
  );
});

test('only the licence may be kept from the account', () => {
  const without = (path: string) => () => {
    const missing = `<missingSet><path>${path}</path><fault><fault i:type="NoPermission"/></fault></missingSet>`;
    resultOf(service, 'M', {
      status: 200,
      body: soap(`<MResponse><returnval>${missing}</returnval></MResponse>`),
    });
  };
  expect(without('licenses')).not.toThrow();
  expect(without('runtime.powerState')).toThrow('refused');
});

test('arguments stay text', () => {
  expect(envelope('M', { type: 'T', id: '<' }, [field('a', '</a>&')])).toContain(
    '<M xmlns="urn:vim25"><_this type="T">&lt;</_this><a>&lt;/a&gt;&amp;</a></M>',
  );
});

/** An inventory whose host gives these answers to `WaitForUpdatesEx`, and the versions that it was asked for. */
function inventoryWith(answers: (string | Error)[]): { inventory: Inventory; asked: string[] } {
  const asked: string[] = [];
  const call: Session['call'] = async (method, _on, version) => {
    if (method !== 'WaitForUpdatesEx') return undefined;
    asked.push(version?.children[0]?.content ?? '');
    const answer = answers.shift();
    if (answer instanceof Error) throw answer;
    return answer === undefined ? undefined : xml(answer);
  };
  const session = { service, content, call };
  const api = { use: (work: (session: Session) => unknown) => work(session) } as Api;
  return { inventory: new Inventory(api, 'minime-c1-'), asked };
}
const set = (version: number, updates: string, truncated = false): string =>
  `<version>${version}</version><filterSet>${updates}</filterSet><truncated>${truncated}</truncated>`;

test('gives no state before the last page, and asks for everything after an answer was lost', async () => {
  const { inventory, asked } = inventoryWith([
    set(1, host, true),
    set(2, web),
    new Error('lost'),
    set(9, host + web),
  ]);
  const first = await inventory.state();
  expect(first.vms).toHaveLength(1);
  await expect(inventory.state()).rejects.toThrow('lost');
  expect(await inventory.state()).toBe(first);
  expect(await inventory.state()).toBe(first);
  expect(asked).toEqual(['', '1', '2', '', '9']);
});

test('asks for everything if the host reports only a part of a property', async () => {
  const part = update('modify', 'VirtualMachine', '7', { 'config.hardware.device[1002].backing': '' });
  const { inventory, asked } = inventoryWith([set(1, host + web), set(2, part), set(3, host)]);
  await inventory.state();
  expect((await inventory.state()).vms).toEqual([]);
  expect(asked).toEqual(['', '1', '']);
});

const areasFrom = (answers: (string | Error)[]) => {
  const call = async (): Promise<XmlElement> => {
    const answer = answers.shift() ?? '';
    if (answer instanceof Error) throw answer;
    return xml(answer);
  };
  return changedAreas(
    { service, call },
    { vm: '7', snapshot: 's' },
    { key: 1, slot: 'scsi0:0', size: 100 },
    '52/1',
  );
};
const page = (start: unknown, length: unknown, ...areas: [unknown, unknown][]): string =>
  `<startOffset>${String(start)}</startOffset><length>${String(length)}</length>${areas
    .map(
      ([from, bytes]) =>
        `<changedArea><start>${String(from)}</start><length>${String(bytes)}</length></changedArea>`,
    )
    .join('')}`;

test('collects changed areas to the end of the disk, and trusts no answer with a gap', async () => {
  expect(
    await areasFrom([page(0, 40, [30, 10], [0, 5]), page(40, 20), page(60, 60, [40, 2], [90, 30])]),
  ).toEqual([
    { start: 0, length: 5 },
    { start: 30, length: 12 },
    { start: 90, length: 10 },
  ]);
  const fault = new Fault(service, 'it', 'FileFault', '');
  for (const answers of [
    [page(0, 40), page(50, 50)],
    [page(0, 40), page(40, 0)],
    [page(0, 100, [100, 1])],
    [fault],
  ])
    await expect(areasFrom(answers)).rejects.toMatchObject({ kind: 'unsupported' });
});

const mustBeClear = (error: unknown): void => expect(error).toBeInstanceOf(MinimeError);

test('any changed areas give ascending areas on the disk, or a clear error', async () => {
  const number = fc.oneof(
    { weight: 9, arbitrary: fc.integer({ min: -1, max: 120 }) },
    fc.constantFrom('', 'x', 1e30, 0.5),
  );
  const pages = fc.array(
    fc.tuple(fc.constantFrom(0, 50), number, fc.array(fc.tuple(number, number), { maxLength: 4 })),
  );
  await fc.assert(
    fc.property(pages, async (all) => {
      await areasFrom(all.map(([start, length, areas]) => page(start, length, ...areas))).then((areas) => {
        const edges = [-1, ...areas.flatMap(({ start, length }) => [start, start + length]), 101];
        expect(edges).toEqual([...new Set(edges)].sort((a, b) => a - b));
      }, mustBeClear);
    }),
  );
});

test('any damaged answer gives a state, or a clear error', async () => {
  const tokens = soap(`<MResponse><returnval>${everything}</returnval></MResponse>`).split(/(<[^>]*>)/);
  const junk = fc.oneof(
    fc.string(),
    fc.constantFrom('', '-1', '1e999', 'NaN', '%25%', '__proto__', 'constructor', '<a/>', 'x'.repeat(5000)),
  );
  // Even places are texts, odd ones tags.
  const place = fc.nat(tokens.length - 1).chain((at) => fc.constantFrom(at - (at % 2), at - (at % 2), at));
  await fc.assert(
    fc.property(fc.array(fc.tuple(place, junk), { maxLength: 6 }), (changes) => {
      const changed = new Map(changes);
      const body = tokens.map((token, at) => changed.get(at) ?? token).join('');
      let result: unknown;
      try {
        result = stateFrom(resultOf(service, 'M', { status: 200, body }));
      } catch (error) {
        result = error;
      }
      expect(result instanceof MinimeError || vmwareStateSchema.safeParse(result).success).toBe(true);
    }),
    { numRuns: 200 },
  );
});
