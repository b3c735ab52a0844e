import { child, children, findAll, type XmlElement } from '../../../../../util/xml.ts';
import { propertyOf } from './collector.ts';
import type { Session } from './session.ts';
import { isFault, refOf, typeOf, valueOf } from './soap.ts';

export interface Task {
  /** Such as `VirtualMachine.powerOn`. */
  what: string;
  isDone: boolean;
  /** `said`: all its messages, with VMware's IDs for them. */
  error?: { type: string; said: string };
}

function errorOf(error: XmlElement | undefined): NonNullable<Task['error']> {
  const messages = error === undefined ? [] : findAll(error, ({ tag }) => tag === 'faultMessage');
  const lines = messages.map((one) => `${valueOf(one, 'key')}: ${valueOf(one, 'message')}`);
  return {
    type: typeOf(child(error, 'fault')),
    said: [valueOf(error, 'localizedMessage'), ...lines].join('\n'),
  };
}

export async function taskOf(session: Session, id: string): Promise<Task> {
  const info = await propertyOf(session, { type: 'Task', id }, 'info');
  const state = valueOf(info, 'state');
  return {
    what: valueOf(info, 'descriptionId'),
    isDone: state === 'success' || state === 'error',
    ...(state === 'error' ? { error: errorOf(child(info, 'error')) } : {}),
  };
}

/** Tasks only explain a failure, so a host that does not show them is no error. */
const ifShown = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: unknown) => {
    if (!isFault(error) || error.type === 'NotAuthenticated') throw error;
    return undefined;
  });

/** The IDs of what was done to a VM in the last minutes. */
export async function recentTasks(session: Session, vm: string): Promise<string[]> {
  const list = await ifShown(propertyOf(session, { type: 'VirtualMachine', id: vm }, 'recentTask'));
  return children(list).map((task) => refOf(task).id);
}

/** Why a task of this kind has failed that is not among the `earlier` ones. */
export async function newFailure(
  session: Session,
  vm: string,
  earlier: readonly string[],
  what: RegExp,
): Promise<Task['error']> {
  const added = (await recentTasks(session, vm)).filter((id) => !earlier.includes(id));
  for (const id of added.slice(-20).reverse()) {
    const task = await ifShown(taskOf(session, id));
    if (task?.error !== undefined && what.test(task.what)) return task.error;
  }
  return undefined;
}
