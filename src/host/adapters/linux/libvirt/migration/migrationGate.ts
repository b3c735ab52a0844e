import { MinimeError } from '../../../../../contract/errors.ts';
import { children, parseXml, text } from '../../../../../util/xml.ts';

/**
 * Lets through only the messages that the client of a live migration sends to the receiving libvirt. With
 * access to all of libvirt's calls, anyone with the key of a host would be root here.
 *
 * A message consists of its length (including this field), program, version, procedure, type, serial and
 * status, 4 bytes each, followed by its content in XDR. The numbers are those of libvirt's
 * `virnetprotocol.x`, `virkeepaliveprotocol.x` and `remote_protocol.x`; they never change.
 */
const headerBytes = 28;
const remoteProgram = 0x20008086;
const keepAliveProgram = 0x6b656570;
const callType = 0;

const prepare = 303; // DOMAIN_MIGRATE_PREPARE3_PARAMS
const finish = 306; // DOMAIN_MIGRATE_FINISH3_PARAMS
/** These open and close the connection, and ask for properties of this libvirt. */
const harmless: ReadonlySet<number> = new Set([
  1, // CONNECT_OPEN
  2, // CONNECT_CLOSE
  3, // CONNECT_GET_TYPE
  4, // CONNECT_GET_VERSION
  59, // CONNECT_GET_HOSTNAME
  60, // CONNECT_SUPPORTS_FEATURE
  66, // AUTH_LIST
  110, // CONNECT_GET_URI
  157, // CONNECT_GET_LIB_VERSION
  360, // CONNECT_REGISTER_CLOSE_CALLBACK
  361, // CONNECT_UNREGISTER_CLOSE_CALLBACK
]);

/** libvirt sends up to 32 MiB, but the definition of a VM with QEMU's additions is far smaller. */
const maximumMessage = 8 * 1024 * 1024;

interface ArrivingVm {
  uuid: string;
  name: string;
}

type Verdict = 'pass' | { arrives: ArrivingVm } | { finishes: string };

/** Classifies a message. Throws `not-permitted` if it does not belong to a migration. */
function judge(message: Buffer): Verdict {
  const [program, procedure, type] = [4, 12, 16].map((at) => message.readUInt32BE(at));
  if (program === keepAliveProgram) return 'pass';
  if (program !== remoteProgram || type !== callType) throw refused(`program ${program}, type ${type}`);
  if (procedure === prepare) return { arrives: vmOf(stringsOf(message)) };
  if (procedure === finish) return { finishes: (stringsOf(message).get('destination_name') ?? '').trim() };
  if (procedure !== undefined && harmless.has(procedure)) return 'pass';
  throw refused(`procedure ${procedure}`);
}

function vmOf(parameters: ReadonlyMap<string, string>): ArrivingVm {
  const domain = parseXml(parameters.get('destination_xml') ?? '', 'domain');
  const [uuid, ...more] = children(domain, 'uuid').map(text);
  const [name, ...others] = children(domain, 'name').map(text);
  if (uuid === undefined || name === undefined || more.length + others.length > 0) {
    throw refused('a VM that is not named');
  }
  if ((parameters.get('destination_name') ?? name).trim() !== name) throw refused('a VM under another name');
  return { uuid: uuid.trim().toLowerCase(), name };
}

const stringType = 7;
/** Size of the values of typed parameters, by type: int, unsigned, long, unsigned long, double, boolean. */
const valueBytes: Readonly<Record<number, number>> = { 1: 4, 2: 4, 3: 8, 4: 8, 5: 8, 6: 4 };

/** The typed parameters that are strings. The content of a migration message begins with its parameters. */
function stringsOf(message: Buffer): Map<string, string> {
  const found = new Map<string, string>();
  let at = headerBytes;
  const number = (): number => {
    if (at + 4 > message.length) throw refused('a message that is cut short');
    at += 4;
    return message.readUInt32BE(at - 4);
  };
  const string = (): string => {
    const length = number();
    if (at + length > message.length) throw refused('a message that is cut short');
    const value = message.toString('utf8', at, at + length);
    at += Math.ceil(length / 4) * 4;
    return value;
  };
  for (let left = number(); left > 0; left--) {
    const name = string();
    const type = number();
    if (type !== stringType) {
      const bytes = valueBytes[type];
      if (bytes === undefined) throw refused(`a parameter of type ${type}`);
      at += bytes;
    } else if (found.has(name) && name !== 'migrate_disks') throw refused(`${name} twice`);
    else found.set(name, string());
  }
  return found;
}

/**
 * Passes the messages of one migration through unchanged. Calls `admit` to ask whether the arriving VM is
 * expected. Throws `not-permitted` at the first message that does not belong to the migration, without
 * passing it on.
 */
export async function* onlyMigration(
  source: AsyncIterable<Buffer>,
  admit: (vm: ArrivingVm) => Promise<boolean>,
): AsyncGenerator<Buffer> {
  let arriving: string | undefined;
  for await (const message of messages(source)) {
    const verdict = judge(message);
    if (verdict !== 'pass' && 'finishes' in verdict) {
      if (verdict.finishes !== arriving) throw refused('the end of another migration');
    } else if (verdict !== 'pass') {
      const { name } = verdict.arrives;
      if (arriving !== undefined || !(await admit(verdict.arrives))) {
        throw refused(`the VM ${name}, which is not expected`);
      }
      arriving = name;
    }
    yield message;
  }
}

/** Splits a stream into messages. Drops an incomplete message at its end. */
async function* messages(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of source) {
    chunks.push(chunk);
    bytes += chunk.length;
    while (bytes >= 4) {
      if ((chunks[0]?.length ?? 0) < 4) chunks = [Buffer.concat(chunks)];
      const length = chunks[0]?.readUInt32BE(0) ?? 0;
      if (length < headerBytes || length > maximumMessage) throw refused(`a message of ${length} bytes`);
      if (bytes < length) break;
      const all = Buffer.concat(chunks);
      yield all.subarray(0, length);
      chunks = [all.subarray(length)];
      bytes -= length;
    }
  }
}

const refused = (what: string): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: 'Another host may ask libvirt here for one live migration, and for nothing else.',
    cause: `It sent ${what}.`,
  });
