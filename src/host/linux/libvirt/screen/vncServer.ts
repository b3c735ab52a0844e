import { attribute, child, children, parseXml } from '../../../../util/xml.ts';

export interface VncServer {
  at: { path: string } | { host: string; port: number };
  password?: string;
}

/** The local address of a server that listens on all addresses. */
const here: Readonly<Record<string, string>> = { '': '127.0.0.1', '0.0.0.0': '127.0.0.1', '::': '::1' };

/**
 * The VNC server of a running VM, from its live XML with secrets. Undefined if there is none to connect to.
 */
export function vncServerOf(xml: string): VncServer | undefined {
  const devices = child(parseXml(xml, 'domain'), 'devices');
  const graphics = children(devices, 'graphics').find((one) => attribute(one, 'type') === 'vnc');
  const password = attribute(graphics, 'passwd');
  const secret = password === '' ? {} : { password };
  const listen = child(graphics, 'listen');
  const path = attribute(graphics, 'socket') || attribute(listen, 'socket');
  if (path !== '') return { at: { path }, ...secret };
  const port = Number(attribute(graphics, 'port'));
  if (!(port > 0) || attribute(listen, 'type') === 'none') return undefined;
  const address = attribute(listen, 'address') || attribute(graphics, 'listen');
  return { at: { host: here[address] ?? address, port }, ...secret };
}
