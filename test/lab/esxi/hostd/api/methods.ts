import { randomUUID } from 'node:crypto';
import { checkPassword, requirePrivilege } from '../accounts.ts';
import { changed, product, record, switches, thumbprint } from '../host.ts';
import { issueTicket } from '../nfc/tickets.ts';
import {
  data,
  Fault,
  hostRef,
  invalidArgument,
  list,
  long,
  type Ref,
  ref,
  refs,
  type Value,
} from '../values.ts';
import { vms } from '../vms/inventory.ts';
import { Task } from '../vms/tasks.ts';
import type { Vm } from '../vms/vm.ts';
import { queryChangedDiskAreas } from './changedAreas.ts';
import { collectorOf, isA, page, retrieve } from './collector.ts';
import { childrenOf, objectNotFound, serviceContent } from './objects.ts';
import { type Session, sessions } from './sessions.ts';
import type { Element } from './xml.ts';

interface Method {
  /** The type of `_this`. */
  on: string;
  /** Its arguments, as in the schema. */
  takes?: string;
  /** Default `System.View`. */
  needs?: string;
  /** Its result is declared as `anyType`. */
  returnsAny?: true;
  run(call: Element, session: Session, self: Ref): Value | undefined | void | Promise<Value | undefined>;
}

export const anonymous = 'System.Anonymous';

const restricted = (): Fault =>
  new Fault(
    'RestrictedVersion',
    'Current license or ESXi version prohibits execution of the requested operation.',
  );

function requireReadingLicence(): void {
  if (switches.freeLicence && switches.version !== '8.0' && !switches.freeLicenceReads) throw restricted();
}

function vmOf(object: Ref): Vm {
  const vm = object.type === 'VirtualMachine' ? vms.get(object.id) : undefined;
  if (vm === undefined) throw objectNotFound(object);
  return vm;
}

const limited = (most: number | undefined): number => Math.min(most || Infinity, switches.objectsPerPage);

const remover = (on: string): Method => ({
  on,
  run: (_, session, { id }) => {
    session.own.delete(id);
    changed();
  },
});

function takePage(call: Element, session: Session): NonNullable<ReturnType<Session['pages']['get']>> {
  const rest = session.pages.get(call.one('token').text);
  if (rest === undefined) throw invalidArgument('token');
  session.pages.delete(call.one('token').text);
  return rest;
}

function login(call: Element, session: Session): Value {
  const userName = call.one('userName').text;
  if (session.user !== undefined || !checkPassword(userName, call.one('password').text)) {
    throw new Fault('InvalidLogin', 'Cannot complete login due to an incorrect user name or password.');
  }
  requirePrivilege(userName, 'System.View');
  session.user = userName;
  session.info = data('UserSession', {
    key: randomUUID(),
    userName,
    fullName: userName,
    loginTime: new Date(),
    lastActiveTime: new Date(),
    locale: 'en',
    messageLocale: 'en',
    extensionSession: false,
    ipAddress: '',
    userAgent: '',
    callCount: long(0),
  });
  sessions.set(session.cookie, session);
  return session.info;
}

function createView(call: Element, session: Session): Ref {
  const container = call.one('container').ref;
  const recursive = call.one('recursive').flag;
  session.require(container);
  const types = call.all('type').map(({ text }) => text);
  const below = (object: Ref): Ref[] =>
    childrenOf(object).flatMap((child) => [child, ...(recursive ? below(child) : [])]);
  return session.add('ContainerView', () => {
    const wanted = below(container).filter(
      (object) => types.length === 0 || types.some((type) => isA(object, type)),
    );
    return {
      view: refs([...new Map(wanted.map((object) => [`${object.type}:${object.id}`, object])).values()]),
    };
  });
}

function reconfigure(call: Element, _: Session, self: Ref): Ref {
  const spec = call.one('spec').expect('changeVersion? changeTrackingEnabled');
  const value = spec.one('changeTrackingEnabled').flag ? 'TRUE' : 'FALSE';
  if (switches.freeLicence) throw restricted();
  const vm = vmOf(self);
  return new Task(vm, 'reconfigure', () => {
    vm.requireOwn();
    const disks = vm.vmx.disks(vm.path).filter(({ mode }) => mode === 'persistent');
    for (const prefix of ['', ...disks.map(({ slot }) => `${slot}.`)])
      vm.vmx.set(`${prefix}ctkEnabled`, value);
    vm.store();
  }).ref;
}

export const methods: Record<string, Method> = {
  RetrieveServiceContent: { on: 'ServiceInstance', needs: anonymous, run: serviceContent },
  CurrentTime: { on: 'ServiceInstance', run: () => new Date() },
  RetrieveInternalContent: {
    on: 'ServiceInstance',
    run: () => data('InternalServiceInstanceContent', { nfcService: ref('NfcService', 'ha-nfc-service') }),
  },
  Login: { on: 'SessionManager', takes: 'userName password locale?', needs: anonymous, run: login },
  Logout: { on: 'SessionManager', run: (_, session) => session.end() },
  CreateContainerView: { on: 'ViewManager', takes: 'container type* recursive', run: createView },
  DestroyView: remover('ContainerView'),
  // How newer versions of pyVmomi read a property.
  Fetch: {
    on: '',
    takes: 'prop',
    returnsAny: true,
    run: (call, session, self) => session.require(self)[call.one('prop').text],
  },
  RetrieveProperties: {
    on: 'PropertyCollector',
    takes: 'specSet+',
    needs: anonymous,
    run: (call, session) => list('ObjectContent', retrieve(session, call)),
  },
  RetrievePropertiesEx: {
    on: 'PropertyCollector',
    takes: 'specSet+ options',
    needs: anonymous,
    run: (call, session) =>
      page(
        session,
        retrieve(session, call),
        limited(call.one('options').expect('maxObjects?').maybe('maxObjects')?.number),
      ),
  },
  ContinueRetrievePropertiesEx: {
    on: 'PropertyCollector',
    takes: 'token',
    run: (call, session) => {
      const { objects, size } = takePage(call, session);
      return page(session, objects, size);
    },
  },
  CancelRetrievePropertiesEx: {
    on: 'PropertyCollector',
    takes: 'token',
    run: (call, session) => void takePage(call, session),
  },
  CreatePropertyCollector: {
    on: 'PropertyCollector',
    run: (_, session) => session.add('PropertyCollector', () => ({})),
  },
  DestroyPropertyCollector: remover('PropertyCollector'),
  CreateFilter: {
    on: 'PropertyCollector',
    takes: 'spec partialUpdates',
    run: (call, session, self) => collectorOf(session, self).addFilter(call.one('spec')),
  },
  DestroyPropertyFilter: remover('PropertyFilter'),
  WaitForUpdatesEx: {
    on: 'PropertyCollector',
    takes: 'version? options?',
    run: (call, session, self) => {
      const options = call.maybe('options')?.expect('maxWaitSeconds? maxObjectUpdates?');
      const [seconds, most] = ['maxWaitSeconds', 'maxObjectUpdates'].map(
        (name) => options?.maybe(name)?.number,
      );
      return collectorOf(session, self).wait(call.maybe('version')?.text ?? '', seconds, limited(most));
    },
  },
  CancelWaitForUpdates: {
    on: 'PropertyCollector',
    run: (_, session, self) => collectorOf(session, self).cancel(),
  },
  // Its figures are always current here.
  RefreshDatastore: {
    on: 'Datastore',
    run: (_, session, self) => {
      session.require(self);
      if (switches.freeLicence && !switches.freeLicenceMeasures) throw restricted();
    },
  },
  QueryConfigOptionDescriptor: {
    on: 'EnvironmentBrowser',
    run: () => {
      const numbers = [3, 4, 7, 8, 9, 10, 11, 13, 14, 15, 17, 18, 19, 20, 21].filter(
        (one) => one <= product().hardware,
      );
      const descriptors = numbers.map((number) =>
        data('VirtualMachineConfigOptionDescriptor', {
          key: `vmx-${String(number).padStart(2, '0')}`,
          description: 'ESXi virtual machine',
          host: refs([hostRef]),
          createSupported: number > 3,
          defaultConfigOption: number === numbers.at(-1),
          runSupported: number > 3,
          upgradeSupported: true,
        }),
      );
      return list('VirtualMachineConfigOptionDescriptor', descriptors);
    },
  },
  QueryChangedDiskAreas: {
    on: 'VirtualMachine',
    takes: 'snapshot? deviceKey startOffset changeId',
    needs: 'VirtualMachine.Provisioning.DiskRandomRead',
    run: (call, _, self) => {
      requireReadingLicence();
      return queryChangedDiskAreas(vmOf(self), call);
    },
  },
  ReconfigVM_Task: {
    on: 'VirtualMachine',
    takes: 'spec',
    needs: 'VirtualMachine.Config.ChangeTracking',
    run: reconfigure,
  },
  NfcGetVmFiles: {
    on: 'NfcService',
    takes: 'vm',
    needs: 'VirtualMachine.Provisioning.GetVmFiles',
    run: (call, { user = '' }) => {
      requireReadingLicence();
      if (!switches.threePrivilegesSuffice)
        requirePrivilege(user, 'VirtualMachine.Provisioning.DiskRandomAccess');
      return data('HostServiceTicket', {
        port: record.ports.nfc,
        sslThumbprint: thumbprint(),
        service: 'nfc',
        serviceVersion: '1.1',
        sessionId: issueTicket(vmOf(call.one('vm').ref)),
      });
    },
  },
};
