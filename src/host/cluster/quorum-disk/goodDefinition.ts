import { copyMarkIn } from '../../adapters/linux/libvirt/definitions/copyMark.ts';
import { ordinaryMemory } from '../../ports/hypervisor.ts';
import type { Definition } from './format.ts';
import type { GoodDefinition } from './homeDisk.ts';

/** A trusted definition, and its signed `file` for the host that will start it. */
export function goodDefinition(definition: Definition, file: Buffer): GoodDefinition {
  const { uuid, name, vcpus, autostart, savedAt } = definition;
  const memory = ordinaryMemory(definition);
  return {
    state: 'good',
    uuid,
    name,
    memory,
    vcpus,
    autostart,
    savedAt,
    file,
    copyMark: copyMarkIn(definition.content.xml),
  };
}
