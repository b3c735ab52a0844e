/** A value of VMware's API. Fields are written in their order here, which must be that of the schema. */
export type Value = string | number | boolean | Date | Simple | Ref | Data | List | Fault;
export type Fields = Record<string, Value | undefined>;

interface Simple {
  kind: 'simple';
  type: string;
  text: string;
}

export interface Ref {
  kind: 'ref';
  type: string;
  id: string;
}

export interface Data {
  kind: 'data';
  type: string;
  fields: Fields;
  /** Its field is declared with a more general type, so XML must name this one. */
  derived: boolean;
}

interface List {
  kind: 'list';
  type: string;
  items: Value[];
}

export const simple = (type: string, value: string | number): Simple => ({
  kind: 'simple',
  type,
  text: String(value),
});
export const long = (value: number): Simple => simple('xsd:long', value);
export const ref = (type: string, id: string): Ref => ({ kind: 'ref', type, id });
export const data = (type: string, fields: Fields): Data => ({ kind: 'data', type, fields, derived: false });
export const derived = (type: string, fields: Fields): Data => ({
  kind: 'data',
  type,
  fields,
  derived: true,
});
export const list = (type: string, items: Value[]): List => ({ kind: 'list', type, items });
export const refs = (items: Ref[]): List => list('ManagedObjectReference', items);

export const hostRef = ref('HostSystem', 'ha-host');

/** A failure as the API and `vim-cmd` report it. */
export class Fault extends Error {
  readonly kind = 'fault';
  readonly type: string;
  readonly fields: Fields;

  constructor(type: string, message: string, fields: Fields = {}) {
    super(message);
    this.type = type;
    this.fields = fields;
  }
}

export const faultMessages = (texts: Record<string, string>): List =>
  list(
    'LocalizableMessage',
    Object.entries(texts).map(([key, message]) => data('LocalizableMessage', { key, message })),
  );

export const notFound = (): Fault =>
  new Fault('NotFound', 'The object or item referred to could not be found.');
export const invalidState = (): Fault =>
  new Fault('InvalidState', 'The operation is not allowed in the current state.');
export const invalidArgument = (invalidProperty: string): Fault =>
  new Fault('InvalidArgument', `A specified parameter was not correct: ${invalidProperty}`, {
    invalidProperty,
  });

export const asFault = (error: unknown): Fault =>
  error instanceof Fault
    ? error
    : new Fault('SystemError', `A general system error occurred: ${String(error)}`, {
        reason: String(error),
      });

/** Takes apart the primitives too. */
export function normal(value: Value): Simple | Ref | Data | List | Fault {
  if (value instanceof Date) return simple('xsd:dateTime', value.toISOString());
  if (typeof value === 'object') return value;
  return simple(`xsd:${typeof value === 'number' ? 'int' : typeof value}`, String(value));
}
