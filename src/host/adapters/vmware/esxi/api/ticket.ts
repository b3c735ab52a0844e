import { child } from '../../../../../util/xml.ts';
import { garbled } from '../../wire/failures.ts';
import { type Session, serviceInstance } from './session.ts';
import { isFault, numberOf, refField, valueOf } from './soap.ts';

/** Allows one NFC connection, for the files of this VM. */
export async function ticketFor(
  session: Session,
  vm: string,
): Promise<{ port: number; service: string; id: string }> {
  const internal = await session.call('RetrieveInternalContent', serviceInstance).catch((error: unknown) => {
    if (!isFault(error) || error.type === 'NotAuthenticated') throw error;
    return undefined;
  });
  const nfc = { type: 'NfcService', id: valueOf(child(internal, 'nfcService')) || 'ha-nfc-service' };
  const answer = await session.call('NfcGetVmFiles', nfc, refField('vm', { type: 'VirtualMachine', id: vm }));
  const ticket = {
    port: numberOf(answer, 'port') || 902,
    service: valueOf(answer, 'service') || 'nfc',
    id: valueOf(answer, 'sessionId'),
  };
  const isPort = Number.isInteger(ticket.port) && ticket.port > 0 && ticket.port < 65_536;
  if (isPort && /^[\w-]{1,64}$/.test(ticket.service) && /^[ -~]{1,200}$/.test(ticket.id)) return ticket;
  throw garbled(session.service, 'Its ticket for NFC is not valid.');
}
