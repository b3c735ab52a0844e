import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { requirePrivilege } from '../accounts.ts';
import { certificate, note, product, record, switches, until } from '../host.ts';
import { asFault, Fault } from '../values.ts';
import { anonymous, methods } from './methods.ts';
import { notAuthenticated, type Session, sessionOf } from './sessions.ts';
import { Element, escaped, fieldsXml, invalidRequest, toXml } from './xml.ts';

const soap = 'http://schemas.xmlsoap.org/soap/envelope/';
const declaration = '<?xml version="1.0" encoding="UTF-8"?>\n';

function envelope(body: string): string {
  const schema = 'http://www.w3.org/2001/XMLSchema';
  const names = `xmlns:soapenv="${soap}"\n xmlns:xsd="${schema}"\n xmlns:xsi="${schema}-instance"`;
  const xml = `${declaration}<soapenv:Envelope ${names}>\n<soapenv:Body>\n${body}\n</soapenv:Body>\n</soapenv:Envelope>`;
  return switches.usualPrefix ? xml : xml.replace(/xsi(?=:type="|=")/g, 'XMLSchema-instance');
}

function faultXml({ type, message, fields }: Fault): string {
  const detail = `<${type}Fault xmlns="urn:vim25" xsi:type="${type}">${fieldsXml(fields)}</${type}Fault>`;
  const head = `<faultcode>ServerFaultCode</faultcode><faultstring>${escaped(message)}</faultstring>`;
  return `<soapenv:Fault>${head}<detail>${detail}</detail></soapenv:Fault>`;
}

async function carryOut(request: IncomingMessage, body: string, session: Session): Promise<string> {
  const root = Element.parse(body).expect('Header? Body');
  const [call, ...more] = root.one('Body').children;
  if (
    root.name !== 'Envelope' ||
    root.namespace !== soap ||
    call?.namespace !== 'urn:vim25' ||
    more.length > 0
  ) {
    throw invalidRequest('Expected a SOAP envelope with one call in the namespace urn:vim25');
  }
  note('calls', call.name);
  const self = call.one('_this').ref;
  const method = Object.hasOwn(methods, call.name) ? methods[call.name] : undefined;
  if (method === undefined || (method.on !== self.type && method.on !== '')) {
    note('refused', `unknown method ${self.type}.${call.name}`);
    throw new Fault('MethodNotFound', `Unable to resolve WSDL method name ${call.name}`, {
      receiver: self,
      method: call.name,
    });
  }
  // Without a version, a host speaks the API of 2008. Clients ask for the content to learn the version.
  if (
    call.name !== 'RetrieveServiceContent' &&
    !/^"?urn:vim25\/\d/.test(String(request.headers.soapaction))
  ) {
    throw invalidRequest('The header SOAPAction names no version of urn:vim25');
  }
  call.expect(`_this ${method.takes ?? ''}`);
  if (method.needs !== anonymous) {
    if (session.user === undefined) throw notAuthenticated();
    requirePrivilege(session.user, method.needs ?? 'System.View');
  }
  if (session.user !== undefined || self.type !== 'PropertyCollector') session.require(self);
  const result = (await method.run(call, session, self)) ?? undefined;
  return `<${call.name}Response xmlns="urn:vim25">${toXml('returnval', result, method.returnsAny)}</${call.name}Response>`;
}

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const body = await text(request);
  await until(() => !switches.hostdHangs && !record.isolated);
  response.setHeader('Content-Type', 'text/xml; charset=utf-8');
  if (request.method === 'GET' && request.url === '/sdk/vimServiceVersions.xml') {
    const prior = ['6.7.1', '6.7', '6.5'].map((version) => `<version>${version}</version>`).join('');
    const versions = `<name>urn:vim25</name><version>${product().api}</version><priorVersions>${prior}</priorVersions>`;
    response.end(`${declaration}<namespaces version="1.0"><namespace>${versions}</namespace></namespaces>`);
    return;
  }
  if (request.method !== 'POST' || !/^\/sdk\/?$/.test(request.url ?? '')) {
    note('refused', `${request.method} ${request.url}`);
    response.writeHead(404).end();
    return;
  }
  const cookie = /vmware_soap_session="?(\w+)/.exec(request.headers.cookie ?? '')?.[1];
  const session = sessionOf(cookie);
  const xml = await carryOut(request, body, session).catch((error: unknown) => {
    response.statusCode = 500;
    return faultXml(asFault(error));
  });
  if (session.cookie !== cookie && (cookie === undefined || session.user !== undefined)) {
    response.setHeader('Set-Cookie', `vmware_soap_session="${session.cookie}"; Path=/; HttpOnly; Secure;`);
  }
  if (switches.answerMs > 0) await sleep(switches.answerMs);
  await until(() => !switches.hostdHangs && !record.isolated);
  const whole = Buffer.from(envelope(xml));
  response.end(
    switches.garbage === 'api'
      ? Buffer.concat([whole.subarray(0, whole.length / 2), randomBytes(64)])
      : whole,
  );
}

/** It does not listen itself: it is handed its connections. */
export function apiServer(): Server {
  const options = { ...certificate(), keepAliveTimeout: 60_000, requestTimeout: 0 };
  return createServer(
    options,
    (request, response) => void answer(request, response).catch(() => response.destroy()),
  );
}
