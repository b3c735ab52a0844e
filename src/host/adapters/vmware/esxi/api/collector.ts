import { limits } from '../../../../../contract/limits.ts';
import { child, children, type XmlElement } from '../../../../../util/xml.ts';
import { garbled } from '../../wire/failures.ts';
import { managerOf, type Session } from './session.ts';
import { field, type Ref, refField, valueOf } from './soap.ts';

export const propertySpec = (type: string, paths: readonly string[]): XmlElement =>
  field('propSet', [field('type', type), ...paths.map((path) => field('pathSet', path))]);

export const objectSpec = (object: Ref): XmlElement => field('objectSet', [refField('obj', object)]);

/** Each object is an `ObjectContent`. */
export async function retrieve(
  session: Session,
  spec: XmlElement[],
  onObject: (object: XmlElement) => void,
): Promise<void> {
  const collector = managerOf(session, 'propertyCollector');
  let page = await session.call(
    'RetrievePropertiesEx',
    collector,
    field('specSet', spec),
    field('options', []),
  );
  for (let pages = 0; pages < limits.vmwareObjects.value; pages++) {
    for (const object of children(page, 'objects')) onObject(object);
    const token = valueOf(page, 'token');
    if (token === '') return;
    page = await session.call('ContinueRetrievePropertiesEx', collector, field('token', token));
  }
  throw garbled(session.service, 'Its list of properties does not end.');
}

/** Undefined if it is not set. */
export async function propertyOf(session: Session, of: Ref, path: string): Promise<XmlElement | undefined> {
  let value: XmlElement | undefined;
  await retrieve(session, [propertySpec(of.type, [path]), objectSpec(of)], (object) => {
    value = child(object, 'propSet', 'val');
  });
  return value;
}
