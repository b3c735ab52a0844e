import type { TrialObstacle } from '../../../../../../contract/vm/trial.ts';
import { attribute, child, children, type XmlElement } from '../../../../../../util/xml.ts';
import type { Runner } from '../../../../../ports/runner.ts';
import { wasTimedOut } from '../../../runner/timeoutCodes.ts';
import type { Reach } from '../../migration/migrationRoute.ts';
import { leisurely } from './image.ts';
import { type Secrets, secretOfServer } from './secrets.ts';

/** Storage that takes longer would be no use to a VM. */
const answerS = 10;

export interface NetworkSources {
  runner: Pick<Runner, 'run'>;
  reach: Reach;
  secrets: Secrets;
}

/**
 * What keeps this host from reaching a disk that QEMU itself connects to. Undefined if that cannot be told.
 *
 * | protocol | how we know |
 * |---|---|
 * | Ceph RBD, Gluster, HTTP | QEMU opens the image, with the VM's secret, and only reads its size |
 * | iSCSI, NBD | the server listens. We do not log in: some servers take one client at a time, and that is the VM |
 */
export async function judgeNetworkDisk(
  disk: XmlElement,
  { runner, reach, secrets }: NetworkSources,
): Promise<TrialObstacle[] | undefined> {
  const source = child(disk, 'source');
  const target = attribute(child(disk, 'target'), 'dev');
  const secret = secrets.get(secretOfServer(disk) ?? '');
  // That is an obstacle of its own.
  if (secret === 'missing' || secret === 'without value') return [];
  switch (attribute(source, 'protocol')) {
    case 'nbd':
      return await judgeServer(target, serversOf(source, 10_809), reach);
    case 'iscsi': {
      const { driver } = await open(runner, nowhere);
      return driver === undefined
        ? await judgeServer(target, serversOf(source, 3260), reach)
        : [noDriver(target, driver)];
    }
  }
  const image = imageOf(disk, secret !== undefined);
  if (image === undefined || secret === 'private') return undefined;
  const format = attribute(child(disk, 'driver'), 'type') || 'raw';
  const { driver, problem } = await open(runner, { driver: format, file: image }, secret?.value);
  if (driver !== undefined) return [noDriver(target, driver)];
  return problem === undefined ? [] : [notReached(target, problem)];
}

/** Shows whether QEMU has its driver for iSCSI, and leads to no server. */
const nowhere = {
  driver: 'iscsi',
  transport: 'tcp',
  portal: '127.0.0.1:1',
  target: 'iqn.2026-01.none:none',
  lun: 0,
};

async function judgeServer(
  target: string,
  servers: readonly Server[],
  reach: Reach,
): Promise<TrialObstacle[] | undefined> {
  // The others are sockets of this host.
  const known = servers.filter(({ host }) => host !== '');
  if (known.length === 0) return undefined;
  for (const { host, port } of known) if ((await reach(host, Number(port))) === 'open') return [];
  return [
    notReached(target, `Nothing answers at ${known.map(({ host, port }) => `${host}:${port}`).join(', ')}.`),
  ];
}

interface Server {
  host: string;
  port: string;
}

const serversOf = (source: XmlElement | undefined, port: number): Server[] =>
  children(source, 'host').map((each) => ({
    host: attribute(each, 'name'),
    port: attribute(each, 'port') || String(port),
  }));

/** The disk in QEMU's terms, as libvirt passes it to QEMU. Undefined for what we do not know. */
export function imageOf(disk: XmlElement, hasSecret: boolean): object | undefined {
  const source = child(disk, 'source');
  const [protocol, name] = [attribute(source, 'protocol'), attribute(source, 'name')];
  const [first, ...rest] = name.split('/');
  switch (protocol) {
    case 'rbd': {
      // Ceph knows its ports itself.
      const server = serversOf(source, 0);
      const config = attribute(child(source, 'config'), 'file');
      const snapshot = attribute(child(source, 'snapshot'), 'name');
      const user = attribute(child(source, 'auth') ?? child(disk, 'auth'), 'username');
      return {
        driver: 'rbd',
        pool: first,
        image: rest.at(-1),
        ...(rest.length > 1 ? { namespace: rest[0] } : {}),
        ...(server.length === 0 ? {} : { server }),
        ...(config === '' ? {} : { conf: config }),
        ...(snapshot === '' ? {} : { snapshot }),
        ...(user === '' ? {} : { user }),
        ...(hasSecret ? { 'key-secret': 'key', 'auth-client-required': ['cephx', 'none'] } : {}),
      };
    }
    case 'gluster': {
      const server = serversOf(source, 24_007).map((each) => ({ type: 'inet', ...each }));
      const isByNetwork = server.every(({ host }) => host !== '');
      return isByNetwork ? { driver: 'gluster', volume: first, path: rest.join('/'), server } : undefined;
    }
    case 'http':
    case 'https': {
      const [server] = serversOf(source, protocol === 'http' ? 80 : 443);
      const isPlain = ['ssl', 'cookies', 'auth'].every((more) => child(source, more) === undefined);
      if (server === undefined || !isPlain) return undefined;
      return { driver: protocol, url: `${protocol}://${server.host}:${server.port}/${name}` };
    }
    default:
      return undefined;
  }
}

interface Opened {
  /** A driver that QEMU lacks. */
  driver?: string;
  problem?: string;
}

/** `key`: in base64. It is not among the arguments, which every user of this host can read. */
async function open(runner: NetworkSources['runner'], image: object, key?: string): Promise<Opened> {
  const secret = key === undefined ? [] : ['--object', 'secret,id=key,format=base64,file=/dev/stdin'];
  const argv = [
    // Standard input may be a socket, which QEMU cannot open by its name.
    ...['sh', '-c', 'cat | "$@"', 'sh', 'timeout', '--signal=KILL', String(answerS)],
    ...[...leisurely, 'qemu-img', 'info', ...secret, `json:${JSON.stringify(image)}`],
  ];
  const { code, stderr } = await runner.run(argv, { input: key ?? '', timeoutMs: 2 * answerS * 1000 });
  if (code === 0) return {};
  if (wasTimedOut(code)) return { problem: `The storage gave no answer within ${answerS} s.` };
  // Other lines are about modules of QEMU.
  const reason = stderr.split('qemu-img: ').at(-1)?.trim() ?? '';
  const [, driver] = /Unknown (?:driver|protocol) '([^']+)'/.exec(reason) ?? [];
  if (driver !== undefined) return { driver };
  return { problem: reason.replace(/^Could not open 'json:.*\}': /s, '') };
}

const notReached = (target: string, cause: string): TrialObstacle => ({
  title: `disk ${target} cannot be reached`,
  cause,
  remedy: 'Look at the network between that host and the storage, and at whom the storage admits.',
});

const noDriver = (target: string, driver: string): TrialObstacle => ({
  title: `its QEMU cannot use disk ${target}`,
  cause: `It has no driver for ${driver}.`,
  remedy: `Install it there: the package qemu-block-extra, or qemu-block-${driver}, depending on the distribution.`,
});
