import {
  attribute,
  change,
  child,
  children,
  text,
  withAttributes,
  without,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { withCpu } from './machine.ts';
import { isUnlisted, type Offer, type Say } from './offer.ts';

export function fitCpu(domain: XmlElement, offer: Offer, say: Say): XmlElement {
  const cpu = child(domain, 'cpu');
  const [mode, model] = [attribute(cpu, 'mode') || 'custom', text(child(cpu, 'model'))];
  const offered = children(child(offer.domain, 'cpu'), 'mode').find((one) => attribute(one, 'name') === mode);
  if (mode !== 'custom' || model === '' || children(offered, 'model').length === 0) return domain;
  const known = children(offered, 'model').find((one) => text(one) === model);
  const isUsable =
    attribute(known, 'usable') === 'yes' &&
    !children(cpu, 'feature').some((one) => attribute(one, 'policy') === 'require');
  // Without a check, QEMU leaves out what the host lacks.
  if (known !== undefined && (isUsable || attribute(cpu, 'check') === 'none' || !offer.lacksCpu))
    return domain;
  say(
    `This host cannot provide the CPU ${model} with the VM's features, so the VM gets the best one that it has.`,
  );
  return withCpu(domain, attribute(domain, 'type') === 'kvm' ? 'host-model' : 'maximum');
}

/** Of the helps for Windows, one needs Intel's processors and one AMD's. */
export function fitHyperv(domain: XmlElement, offer: Offer, say: Say): XmlElement {
  const lacking = ['evmcs', 'avic'].filter(
    (name) =>
      attribute(child(domain, 'features', 'hyperv', name), 'state') === 'on' &&
      isUnlisted(child(offer.domain, 'features', 'hyperv'), 'features', name),
  );
  for (const name of lacking) say(`This host lacks the Hyper-V feature ${name}, so it is off.`);
  return change(domain, { features: (all) => change(all, { hyperv: (one) => without(one, ...lacking) }) });
}

/** Removes all that `isGone`, at any depth. */
export const withoutAny = (node: XmlElement, isGone: (one: XmlElement) => boolean): XmlElement => ({
  ...node,
  children: node.children.filter((one) => !isGone(one)).map((one) => withoutAny(one, isGone)),
});

export function fitLabels(domain: XmlElement, { host }: Offer, say: Say): XmlElement {
  const models = ['', 'none', ...children(host, 'secmodel').map((one) => text(child(one, 'model')))];
  return withoutAny(domain, (one) => {
    const model = attribute(one, 'model');
    if (one.tag !== 'seclabel' || models.includes(model)) return false;
    say(
      `This host does not confine VMs with ${model}, so those labels are removed, and its own rules apply.`,
    );
    return true;
  });
}

/** Pins to CPUs and NUMA nodes, and huge pages. */
export function fitTuning(domain: XmlElement, { host }: Offer, say: Say): XmlElement {
  const cells = children(child(host, 'topology', 'cells'), 'cell');
  if (cells.length === 0) return domain;
  const namesOthers = (parts: readonly string[], name: string, own: readonly XmlElement[]): boolean =>
    parts
      .flatMap((tag) => children(domain, tag))
      .flatMap((part) => [part, ...children(part)])
      .flatMap((one) => attribute(one, name).match(/\d+/g) ?? [])
      .some((id) => !own.some((one) => attribute(one, 'id') === id));
  let fitted = domain;
  if (
    namesOthers(
      ['vcpu', 'cputune'],
      'cpuset',
      cells.flatMap((cell) => children(child(cell, 'cpus'))),
    )
  ) {
    say('The VM was pinned to CPUs that this host lacks, so it is not pinned.');
    fitted = change(fitted, {
      vcpu: (one) => withAttributes(one, { cpuset: undefined }),
      cputune: (one) => without(one, 'vcpupin', 'emulatorpin', 'iothreadpin'),
    });
  }
  if (namesOthers(['numatune'], 'nodeset', cells)) {
    say('The VM was bound to NUMA nodes that this host lacks, so it is not bound.');
    fitted = without(fitted, 'numatune');
  }
  // The first size is that of ordinary pages.
  const sizes = cells
    .flatMap((cell) => children(cell, 'pages').slice(1))
    .flatMap((pages) => (Number(text(pages)) > 0 ? attribute(pages, 'size') : []));
  const huge = child(domain, 'memoryBacking', 'hugepages');
  const hasPages =
    sizes.length > 0 && children(huge).every((page) => sizes.includes(attribute(page, 'size')));
  if (huge === undefined || hasPages) return fitted;
  say('This host has reserved no huge pages for the VM, so it uses ordinary memory.');
  return change(fitted, { memoryBacking: (one) => without(one, 'hugepages') });
}
