import { opposite, unsureOfBehaviour, unsureOfProtocols } from '../../../src/embedded/esxi/unsure.ts';

export const likely = { ...unsureOfBehaviour, ...unsureOfProtocols };

type Unsure = typeof likely;

export const unsureSwitches = Object.keys(likely) as (keyof Unsure)[];

/** The opposite of `likely` in every respect. */
export const unlikely = opposite(likely);

export const versions = {
  '6.7': { version: '6.7.0', build: '17700523', api: '6.7.3', update: 3, hardware: 15, nfc: 2 },
  '7.0': { version: '7.0.0', build: '15843807', api: '7.0.0.0', update: 0, hardware: 17, nfc: 5 },
  '7.0.3': { version: '7.0.3', build: '24784741', api: '7.0.3.0', update: 3, hardware: 19, nfc: 9 },
  '8.0': { version: '8.0.3', build: '24677879', api: '8.0.3.0', update: 3, hardware: 21, nfc: 11 },
};

/** All can be changed while a host runs. */
export interface Switches extends Unsure {
  /** Also decides the version of NFC: 2, 5, 9 or 11. */
  version: keyof typeof versions;
  freeLicence: boolean;
  /** The address of the vCenter that manages it, or empty. */
  vcenter: string;
  /** False: the port refuses connections. */
  ssh: boolean;
  nfc: boolean;
  /** False: a path may share the TLS record of its request, as one open client sends it to ESXi 8. */
  nfcWantsPathApart: boolean;
  /** The API and `vim-cmd` take requests, and answer none until this is false again. */
  hostdHangs: boolean;
  /** What answers with nonsense. */
  garbage: 'nothing' | 'api' | 'nfc' | 'commands';
  /** Writes are left out of the changed areas. */
  trackingLies: boolean;
  /** A removed snapshot leaves its deltas. */
  consolidationFails: boolean;
  /** Its boot device is broken. */
  failsToSave: boolean;
  /** What each `vim-cmd` takes. About 1000 on a real host. */
  vimCmdMs: number;
  /** Delay of each answer of the API, and of each batch of reads over NFC. */
  answerMs: number;
  snapshotMs: number;
  consolidationMs: number;
  cloneMs: number;
  /** After how long the locks of a dead host lapse. Null: 16 s on VMFS, 35 s on NFS 3, 90 s on NFS 4.1. */
  lockLapseMs: number | null;
  /** After how long an unused login lapses. */
  sessionMs: number;
  /** How long five wrong passwords lock an account. */
  lockoutMs: number;
  /** The most objects in an answer of the property collector. */
  objectsPerPage: number;
  /** The most changed areas in an answer. */
  areasPerPage: number;
}

export const defaultSwitches: Switches = {
  ...likely,
  version: '8.0',
  freeLicence: false,
  vcenter: '',
  ssh: true,
  nfc: true,
  nfcWantsPathApart: true,
  hostdHangs: false,
  garbage: 'nothing',
  trackingLies: false,
  consolidationFails: false,
  failsToSave: false,
  vimCmdMs: 0,
  answerMs: 0,
  snapshotMs: 20,
  consolidationMs: 20,
  cloneMs: 0,
  lockLapseMs: null,
  sessionMs: 30 * 60_000,
  lockoutMs: 15 * 60_000,
  objectsPerPage: 100,
  areasPerPage: 2000,
};
