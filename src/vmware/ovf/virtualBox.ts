import { biosUuid, guestUuid } from '../uuid.ts';
import { withColons } from './items.ts';
import { isTrue, type Part, type Setting } from './part.ts';

const attachments = [
  'NAT',
  'NATNetwork',
  'BridgedInterface',
  'InternalNetwork',
  'HostOnlyInterface',
  'HostOnlyNetwork',
];
const bootDevices = new Map(
  Object.entries({ HardDisk: 'hdd', DVD: 'cdrom', Network: 'ethernet0', Floppy: 'floppy', None: '' }),
);

function modelOf(type: string): string {
  if (type.startsWith('8254')) return 'e1000';
  return type.startsWith('Am79C97') ? 'vlance' : type;
}

/** `connections`: those of the items, which list the enabled adapters in the same order. */
function cardSettings(adapters: readonly Part[], connections: readonly string[]): Setting[] {
  const firstPlaces = new Map<string, string>();
  return adapters.flatMap((adapter, index) => {
    const attached = attachments.map((tag) => adapter.one(tag)).find(Boolean);
    const connection = connections[index] || attached?.tag || 'not attached';
    const place = attached?.get('name') ?? '';
    if (!firstPlaces.has(connection)) firstPlaces.set(connection, place);
    return Object.entries({
      present: 'true',
      virtualDev: modelOf(adapter.get('type')),
      address: withColons(adapter.get('MACAddress')),
      startConnected: adapter.get('cable'),
      // The items call every bridge "Bridged", which would join the two sides of a firewall.
      networkName: firstPlaces.get(connection) === place ? connection : `${connection} (${place})`,
    }).map(([key, value]): Setting => [`ethernet${index}.${key}`, value]);
  });
}

function uuidOf(machine: Part, hardware: Part | undefined): string {
  const uuid = ([hardware?.get('uuid'), machine.get('uuid')].find(Boolean) ?? '').replace(/[{}]/g, '');
  const orders = ['BIOS', 'Firmware'].map((tag) =>
    hardware?.one(tag)?.one('SmbiosUuidLittleEndian')?.get('enabled'),
  );
  return orders.some(isTrue) && guestUuid(uuid) !== undefined ? biosUuid(uuid) : uuid;
}

/** What only `vbox:Machine` says, as a `.vmx` would have it. */
export function virtualBoxOf(
  machine: Part,
  connections: readonly string[],
): { settings: Setting[]; hasLocalClock: boolean } {
  const hardware = machine.one('Hardware');
  const platform = machine.one('Platform') ?? hardware?.one('Platform');
  const enabled = (list: string, tag: string): Part[] => {
    const all = hardware?.one(list)?.offered(tag) ?? [];
    for (const one of all) if (!isTrue(one.get('enabled'))) one.settle();
    return all.filter((one) => isTrue(one.get('enabled'))).map((one) => one.take());
  };
  const [serial, parallel] = [enabled('UART', 'Port'), enabled('LPT', 'Port')];
  const [tpm, audio] = [hardware?.one('TrustedPlatformModule'), hardware?.one('AudioAdapter')];
  for (const one of [...serial, ...parallel, tpm, audio]) one?.settle();
  const bootOrder = (hardware?.one('Boot')?.all('Order') ?? [])
    .map((one) => ({ position: Number(one.get('position')), device: one.get('device') }))
    .sort((a, b) => a.position - b.position)
    .map(({ device }) => bootDevices.get(device) ?? device);
  const devices = {
    serial0: serial.length > 0,
    parallel0: parallel.length > 0,
    sound: isTrue(audio?.get('enabled')),
    vtpm: !['', 'None'].includes(tpm?.get('type') ?? ''),
  };
  return {
    settings: [
      // EFI32 stays as it is, and is then named: QEMU's firmware starts only loaders with 64 bits.
      [
        'firmware',
        hardware
          ?.one('Firmware')
          ?.get('type')
          .replace(/^EFI(?:64|DUAL)$/i, 'efi') ?? '',
      ],
      ['uuid.bios', uuidOf(machine, hardware)],
      // VirtualBox does not write its default.
      ['bios.bootOrder', bootOrder.join(',') || 'cdrom,hdd'],
      ['guestOS', /^arm/i.test(platform?.get('architecture') ?? '') ? 'arm-other' : ''],
      ...Object.entries(devices).map(([key, has]): Setting => [`${key}.present`, has ? 'true' : '']),
      ...cardSettings(enabled('Network', 'Adapter'), connections),
    ],
    hasLocalClock: (platform?.one('RTC') ?? hardware?.one('RTC'))?.get('localOrUTC') !== 'UTC',
  };
}
