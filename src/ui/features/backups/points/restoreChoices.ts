import { texts } from '../texts/index.ts';
import type { RestoreForm } from './restoreForm.ts';

const words = texts.restore;

interface Choice {
  kind: RestoreForm['kind'];
  label: string;
  description: string;
  /** On the button. */
  action: string;
  isDisabled?: boolean;
}

interface Situation {
  name: string;
  isGone: boolean;
  isOnEsxi: boolean;
  /** Of the point, in words. */
  moment: string;
  age: string;
  /** Present if the point was made on ESXi. `whyNot`: why it cannot be restored there. */
  esxi: { whyNot: string | undefined } | undefined;
}

/** What can be done with a restore point. The first that is not disabled changes nothing that exists. */
export function restoreChoices({ name, isGone, isOnEsxi, moment, age, esxi }: Situation): Choice[] {
  const where = (label: string): string => (esxi === undefined ? label : words.onKvm(label));
  const sameVm = where(isGone ? words.bringBack(name) : words.rollBack(name));
  const stays = isGone ? '' : `${words.staysAsItIs(name)} `;
  const inPlace: Choice = {
    ...{ kind: 'in-place', label: sameVm, action: sameVm },
    description: isGone ? words.bringBackMeaning : words.rollBackMeaning(moment, age),
  };
  const newVm: Choice = {
    ...{ kind: 'new-vm', label: where(words.newVm), action: words.newVmAction },
    description: `${stays}${words.newVmMeaning}`,
  };
  const images: Choice = {
    ...{ kind: 'images', label: words.images, action: words.imagesAction },
    description: `${stays}${words.imagesMeaning}`,
  };
  const onEsxi = (kind: Choice['kind'], label: string, action: string, meaning: string): Choice[] =>
    esxi === undefined
      ? []
      : [
          {
            kind,
            label,
            action,
            description: esxi.whyNot ?? `${stays}${meaning}`,
            isDisabled: esxi.whyNot !== undefined,
          },
        ];
  const newOnEsxi = onEsxi('esxi-new-vm', words.esxi.newVm, words.newVmAction, words.esxi.newVmMeaning);
  const back = words.esxi.bringBack(name);
  if (isGone)
    return [
      ...onEsxi('esxi-in-place', back, back, words.esxi.bringBackMeaning),
      inPlace,
      ...newOnEsxi,
      newVm,
      images,
    ];
  return isOnEsxi ? [...newOnEsxi, newVm, images] : [newVm, inPlace, ...newOnEsxi, images];
}
