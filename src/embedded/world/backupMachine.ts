import { formatMachinePlace } from '../../contract/backups/machinePlace.ts';
import { embeddedBackupMachine } from '../../contract/console-api/embedded.ts';
import { isBelow, sharedFolder } from './sharedStorage.ts';

/*
 * The one machine outside the cluster that embedded hosts can send backups to. Its files lie in a hidden folder, which
 * workers use like any other. Everything else on a host knows only the address.
 */

const address = formatMachinePlace({ ...embeddedBackupMachine, port: 22, folder: '' });
const hiddenFolder = `${sharedFolder}/.backup-machine`;

/** The path behind a place on that machine. Any other place stays as it is. */
export const withoutAddress = (place: string): string =>
  isBelow(address, place) ? hiddenFolder + place.slice(address.length) : place;

/** Names the machine by its address, wherever the text has the hidden folder. */
export const withAddress = (text: string): string => text.replaceAll(hiddenFolder, address);
