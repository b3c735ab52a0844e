import { type ErrorKind, MinimeError } from '../../../../../contract/errors.ts';
import {
  attribute,
  child,
  children,
  element,
  findAll,
  parseAll,
  text,
  writeXml,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { addAgain, garbled } from '../../wire/failures.ts';

/** An object on the host. */
export interface Ref {
  type: string;
  id: string;
}

export const field = (tag: string, content: string | number | boolean | XmlElement[]): XmlElement =>
  element(tag, {}, Array.isArray(content) ? content : String(content));

export const refField = (tag: string, { type, id }: Ref): XmlElement => element(tag, { type }, id);

/** Not trimmed: a name may begin or end with a space. */
export const valueOf = (node: XmlElement | undefined, ...path: string[]): string =>
  children(child(node, ...path), '#text')
    .map(({ content }) => content)
    .join('');

/** 0 if it is missing. */
export const numberOf = (node: XmlElement | undefined, ...path: string[]): number =>
  Number(valueOf(node, ...path));

export const isTrue = (node: XmlElement | undefined, ...path: string[]): boolean =>
  ['true', '1'].includes(text(child(node, ...path)));

export const refOf = (node: XmlElement | undefined): Ref => ({
  type: attribute(node, 'type'),
  id: valueOf(node),
});

const localName = (name: string): string => name.slice(name.indexOf(':') + 1);

/** Its `xsi:type`, whose prefix varies. */
export const typeOf = (node: XmlElement | undefined): string =>
  localName(Object.entries(node?.attributes ?? {}).find(([name]) => name.endsWith(':type'))?.[1] ?? '');

/** `given`: in the order of the schema. */
export const envelope = (method: string, on: Ref, given: readonly XmlElement[]): string =>
  `<?xml version="1.0" encoding="UTF-8"?>${writeXml(
    element(
      'soapenv:Envelope',
      {
        'xmlns:soapenv': 'http://schemas.xmlsoap.org/soap/envelope/',
        'xmlns:xsi': 'http://www.w3.org/2001/XMLSchema-instance',
      },
      [field('soapenv:Body', [element(method, { xmlns: 'urn:vim25' }, [refField('_this', on), ...given])])],
    ),
  )}`;

const meanings = new Map<string, [ErrorKind, string]>([
  ['InvalidLogin', ['auth-failed', addAgain]],
  ['NotAuthenticated', ['auth-failed', addAgain]],
  ['NoPermission', ['not-permitted', `Check that the host is not in lockdown mode. ${addAgain}`]],
  [
    'RestrictedVersion',
    ['not-permitted', 'The free licence allows this only while the VM is off, in its .vmx.'],
  ],
  ['ManagedObjectNotFound', ['not-found', 'Check that the VM is still registered on that host.']],
]);

/** The host has understood a call, and refused it. */
export class Fault extends MinimeError {
  /** VMware's name for it, such as `InvalidLogin`. */
  readonly type: string;

  constructor(service: string, what: string, type: string, said: string) {
    const [kind, remedy] = meanings.get(type) ?? [
      'tool-failed',
      'Look into /var/log/hostd.log on that host.',
    ];
    const cause = (said === '' ? type : `${said} (${type})`).slice(0, 1000);
    super({ kind, message: `${service} refused ${what}.`, cause, remedy });
    this.type = type;
  }
}

export const isFault = (error: unknown, ...types: string[]): error is Fault =>
  error instanceof Fault && (types.length === 0 || types.includes(error.type));

const named = (all: readonly XmlElement[], name: string): XmlElement | undefined =>
  all.find(({ tag }) => localName(tag) === name);

function bodyOf(document: string): XmlElement[] {
  try {
    return children(named(children(named(parseAll(document, true), 'Envelope')), 'Body'));
  } catch {
    return [];
  }
}

/** The value that `method` has returned, if any. Throws a `Fault`, also one that is hidden among missing properties. */
export function resultOf(
  service: string,
  method: string,
  { status, body }: { status: number; body: string },
  password = '',
): XmlElement | undefined {
  const all = bodyOf(body);
  const fault = named(all, 'Fault');
  if (fault !== undefined) {
    const [detail] = children(child(fault, 'detail'));
    const type = typeOf(detail) || localName(detail?.tag ?? '').replace(/Fault$/, '');
    // A fault may quote the request.
    const masked = (said: string): string => (password === '' ? said : said.replaceAll(password, '***'));
    throw new Fault(service, method, masked(type), masked(valueOf(fault, 'faultstring')));
  }
  const response = named(all, `${method}Response`);
  if (response === undefined || status !== 200)
    throw garbled(service, `It answered ${method} with HTTP status ${status}, and without a result.`);
  const missing = body.includes('missingSet') ? findAll(response, ({ tag }) => tag === 'missingSet') : [];
  // A host may keep its licence from an account that cannot change it.
  const needed = missing.filter((one) => valueOf(one, 'path') !== 'licenses');
  const types = new Set(needed.map((one) => typeOf(child(one, 'fault', 'fault'))));
  const refusal = ['NotAuthenticated', 'NoPermission'].find((type) => types.has(type));
  if (refusal !== undefined) throw new Fault(service, method, refusal, '');
  return child(response, 'returnval');
}
