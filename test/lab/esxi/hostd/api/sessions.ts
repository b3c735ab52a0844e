import { randomBytes } from 'node:crypto';
import { changed, switches } from '../host.ts';
import { type Data, Fault, type Fields, type Ref, ref } from '../values.ts';
import { objectNotFound, propertiesOf, rootFolder } from './objects.ts';

/** A cookie, and what its client has created. */
export class Session {
  readonly cookie = randomBytes(20).toString('hex');
  /** Undefined before the login, and after it has lapsed. */
  user: string | undefined;
  info: Data | undefined;
  /** Its views, filters and collectors, by their IDs. */
  readonly own = new Map<string, () => Fields>();
  /** The rest of answers that came in pages, by their tokens. */
  readonly pages = new Map<string, { objects: Data[]; size: number }>();
  usedAt = Date.now();
  #nextNumber = 1;

  add(type: string, properties: () => Fields): Ref {
    const id = `session[${this.cookie.slice(0, 8)}]${this.#nextNumber++}`;
    this.own.set(id, properties);
    return ref(type, id);
  }

  find(object: Ref): Fields | undefined {
    if (object.type === 'PropertyCollector' && object.id === 'ha-property-collector') return {};
    if (object.type === 'SessionManager' && object.id === 'ha-sessionmgr')
      return { currentSession: this.info };
    return this.own.get(object.id)?.() ?? propertiesOf(object);
  }

  require(object: Ref): Fields {
    const properties = this.find(object);
    if (properties === undefined) throw objectNotFound(object);
    return properties;
  }

  end(): void {
    this.user = undefined;
    this.info = undefined;
    this.own.clear();
    this.pages.clear();
    sessions.delete(this.cookie);
    changed();
  }
}

/** Those that are logged in. */
export const sessions = new Map<string, Session>();

export function sessionOf(cookie: string | undefined): Session {
  for (const session of sessions.values())
    if (Date.now() - session.usedAt > switches.sessionMs) session.end();
  const session = sessions.get(cookie ?? '') ?? new Session();
  session.usedAt = Date.now();
  return session;
}

export const notAuthenticated = (): Fault =>
  new Fault('NotAuthenticated', 'The session is not authenticated.', {
    object: rootFolder,
    privilegeId: 'System.View',
  });
