import { z } from 'zod';
import { backupSettingsSchema } from '../../../contract/backups/backup.ts';
import { mostObjects, type SiteRecord } from '../../../contract/backups/site.ts';
import { limits } from '../../../contract/limits.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { viewNotifications } from '../../cluster/notify/settings.ts';
import { policyOf, readPolicyInForce } from '../../cluster/policy/policy.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import type { ContentFile } from '../../ports/hypervisor.ts';
import { parseJson } from '../../util/json.ts';
import { Revisions } from '../../util/revisions.ts';
import { lastSeenVms, listedHosts } from '../../wanted/vmLists.ts';
import type { Images } from '../images/images.ts';
import { libvirtFiles } from '../sources/libvirt/definition.ts';
import { siteFiles } from '../targets/repository/points/siteFiles.ts';
import { ownerOf } from './inTurn.ts';

/** The files of `siteFiles` for a new point. Never rejects: a point without them is better than none. */
export async function recordSite(
  { host, images }: { host: Host; images: Pick<Images, 'forVms'> },
  definition: readonly ContentFile[],
  writtenTo: SiteRecord['writtenTo'],
): Promise<ContentFile[]> {
  const file = async (path: string, reading: Promise<unknown>): Promise<ContentFile[]> => {
    try {
      const value = await reading;
      if (value === undefined) return [];
      const bytes = Buffer.from(`${JSON.stringify(value)}\n`);
      if (bytes.length <= limits.pointFile.value) return [{ path, bytes }];
      throw new Error('It is too large.');
    } catch (error) {
      host.log.warn({ error, path }, 'cannot add this file to a restore point');
      return [];
    }
  };
  const objects = async (): Promise<unknown> => {
    const xml = definition.find(({ path }) => path === libvirtFiles.xml)?.bytes.toString();
    if (xml === undefined || definition.some(({ path }) => path.startsWith('vmware/'))) return undefined;
    const warn = (error: unknown): void =>
      host.log.warn({ error }, 'cannot add the storage pools to a restore point');
    const used = (await images.forVms?.objects.usedBy(xml, warn)) ?? [];
    return used.length === 0 ? undefined : used.slice(0, mostObjects);
  };
  // One after the other: a backup keeps one virsh open, and a second question at the same time would start another.
  const ofSite = await file(siteFiles.site, siteNow(host, writtenTo));
  return [...ofSite, ...(await file(siteFiles.objects, objects()))];
}

async function siteNow(host: Host, writtenTo: SiteRecord['writtenTo']): Promise<SiteRecord> {
  const [config, self] = [await host.config(), await nodeNameOf(host)];
  const members = (await clusterHosts(host))?.hosts ?? [];
  const others =
    members.length < 2
      ? []
      : (await listedHosts(host)).filter((name) => name !== self && members.includes(name));
  const listed = await lastSeenVms(host);
  const vms = new Map<string, SiteRecord['vms'][number]>();
  for (const { uuid, name, wanted, autostart, host: on } of listed.values())
    if (on !== self && members.includes(on)) vms.set(uuid, { uuid, name, isOn: wanted, autostart });
  for (const { uuid, name, state, off, autostart } of await (host.hypervisor.states?.() ??
    host.hypervisor.vms())) {
    const isOn = isActive(state) || off === 'crashed' || vms.get(uuid)?.isOn === true;
    // In a cluster, Minime holds the autostart in libvirt's place.
    vms.set(uuid, { uuid, name, isOn, autostart: autostart || listed.get(uuid)?.autostart === true });
  }
  return {
    id: await ownerOf(host),
    name: config?.clusterName ?? self,
    at: host.clock.now(),
    hosts: [self, ...others],
    vms: [...vms.values()],
    writtenTo,
    ...(config === undefined ? {} : await settingsOf(host)),
  };
}

async function settingsOf(host: Host): Promise<Pick<SiteRecord, 'backups' | 'policy' | 'notifications'>> {
  const [backups, { found }, { view }] = await Promise.all([
    new Revisions('backups').read(host.engine),
    readPolicyInForce(host),
    viewNotifications(host),
  ]);
  const policy = policyOf(found);
  return {
    backups: z.object({ settings: backupSettingsSchema }).safeParse(parseJson(backups.text ?? '')).data
      ?.settings,
    policy: policy.revision === 0 ? undefined : policy,
    notifications: view.revision === 0 ? undefined : view,
  };
}
