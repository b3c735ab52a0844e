import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import type { SmtpSecurity, SmtpSettings } from '../../../../contract/cluster/notifications.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Mail } from '../../../ports/messenger.ts';
import { greetingName, sendBySmtp } from './smtp.ts';

/** Debian's aiosmtpd, on one port for each kind of encryption. Prints the ports, then each mail as Python decodes it. */
const serverProgram = `
import asyncio, email, email.policy, json, ssl
from aiosmtpd.smtp import SMTP, AuthResult

class Handler:
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith('gone'): return '550 5.1.1 No such user'
        if address.startswith('later'): return '451 4.7.1 Greylisted'
        envelope.rcpt_tos.append(address)
        return '250 OK'
    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        print(json.dumps({
            'greeting': session.host_name, 'from': envelope.mail_from, 'to': envelope.rcpt_tos, 'subject': mail['subject'], 'text': mail.get_content(),
            'headers': mail.keys(), 'raw': envelope.content.decode('ascii'), 'loggedIn': bool(session.authenticated),
            'encrypted': server.transport.get_extra_info('ssl_object') is not None}), flush=True)
        return '250 OK'

def login(server, session, envelope, mechanism, data):
    if data.login.startswith(b'5'): return AuthResult(success=False, handled=False, message=data.login.decode())
    if (data.login, data.password.decode()) == (b'anna', 'pä ss'): return AuthResult(success=True)
    return AuthResult(success=False, handled=False, message='535 5.7.8 Wrong password ' + data.password.decode())

async def main():
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain('cert.pem', 'key.pem')
    async def listen(wrap=None, **options):
        smtp = lambda: SMTP(Handler(), hostname='test', authenticator=login, **options)
        server = await asyncio.get_running_loop().create_server(smtp, '127.0.0.1', 0, ssl=wrap)
        return server.sockets[0].getsockname()[1]
    print(json.dumps({
        'none': await listen(auth_require_tls=False),
        'starttls': await listen(tls_context=tls, require_starttls=True, auth_required=True),
        'tls': await listen(tls, auth_require_tls=False)}), flush=True)
    await asyncio.Event().wait()

asyncio.run(main())
`;

let folder: string;
let server: ChildProcess;
let ports: Record<SmtpSecurity, number>;
let certificate: string;
const received: { raw: string; text: string }[] = [];

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-smtp-'));
  const request =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem';
  const names = ['-subj', '/CN=test', '-addext', 'subjectAltName=IP:127.0.0.1'];
  const ofCa = request.replace('key.pem', 'ca.key').replace('cert.pem', 'ca.pem -subj /CN=Office');
  execFileSync('openssl', ofCa.split(' '), { cwd: folder, stdio: 'ignore' });
  execFileSync('openssl', [...request.split(' '), ...names, '-CA', 'ca.pem', '-CAkey', 'ca.key'], {
    cwd: folder,
    stdio: 'ignore',
  });
  certificate = await readFile(join(folder, 'cert.pem'), 'utf8');
  const child = spawn('/usr/bin/python3', ['-c', serverProgram], {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  server = child;
  const lines = createInterface(child.stdout);
  const [first] = await Promise.race([once(lines, 'line'), once(lines, 'close')]);
  if (first === undefined) throw new Error('The mail server did not start. Install python3-aiosmtpd.');
  ports = JSON.parse(first as string) as typeof ports;
  lines.on('line', (line) => received.push(JSON.parse(line) as (typeof received)[number]));
});
afterAll(async () => {
  server.kill();
  await rm(folder, { recursive: true });
});
beforeEach(() => {
  received.length = 0;
});

const mail: Mail = { to: ['ops@example.net'], from: 'minime@example.net', subject: 'Test', text: 'Hello\n' };

const serverWith = (security: SmtpSecurity): SmtpSettings => ({
  host: '127.0.0.1',
  port: ports[security],
  security,
  ...(security === 'none' ? {} : { user: 'anna', password: 'pä ss', certificate }),
});
const send = (settings: SmtpSettings, more: Partial<Mail> = {}, timeoutMs = 20_000) =>
  sendBySmtp({ ...mail, ...more }, settings, timeoutMs);
const failure = (sending: Promise<void>) => sending.then(() => undefined, toErrorInfo);
const arrived = async () => {
  await vi.waitFor(() => expect(received).toHaveLength(1), 10_000);
  return received[0] ?? { raw: '', text: '' };
};

it.each(['starttls', 'tls', 'none'] as const)('delivers with %s', async (security) => {
  await send(serverWith(security));
  expect(await arrived()).toMatchObject({
    ...mail,
    text: 'Hello\r\n',
    headers: expect.arrayContaining(['Date', 'Message-ID', 'From', 'To']),
    greeting: expect.stringMatching(/^[\w-]+\.[\w.-]+$/),
    encrypted: security !== 'none',
    loggedIn: security !== 'none',
  });
});

it('delivers a long subject and text outside ASCII, in lines that every server takes', async () => {
  const subject = `[lab] ${'Größe 数据库 😀 '.repeat(20)}end`;
  await send(serverWith('none'), { subject, text: `${subject}\n` });
  const got = await arrived();
  expect(got).toMatchObject({ subject, text: `${subject}\r\n` });
  expect(got.raw.split('\r\n').filter(({ length }) => length > 76)).toEqual([]);
});

it('lets no name add a header or end the mail', async () => {
  await send(serverWith('none'), { subject: 'a\r\nBcc: x@example.net', text: 'one\n.\nQUIT\n' });
  expect(await arrived()).toMatchObject({ subject: 'a Bcc: x@example.net', text: 'one\r\n.\r\nQUIT\r\n' });
});

it('shows why a login is refused, without the password', async () => {
  const error = await failure(send({ ...serverWith('starttls'), password: 'very-secret' }));
  expect(error).toMatchObject({ kind: 'auth-failed', cause: 'It answered: 535 5.7.8 Wrong password …' });
});

it.each(['starttls', 'tls'] as const)('refuses an unknown certificate with %s', async (security) => {
  const error = await failure(send({ ...serverWith(security), certificate: undefined }));
  expect(error?.message).toMatch(/is not trusted/);
});

it.each(['starttls', 'tls'] as const)(
  'sends nothing with %s to a server that cannot encrypt',
  async (security) => {
    const error = await failure(send({ ...serverWith(security), port: ports.none }));
    expect(error?.message).toMatch(/did not start encryption/);
    expect(received).toEqual([]);
  },
);

it('gives up on a server that waits for TLS', async () => {
  const error = await failure(send({ ...serverWith('starttls'), port: ports.tls }, {}, 300));
  expect(error).toMatchObject({ kind: 'timeout', remedy: expect.stringContaining('465 with TLS') });
});

it.each([
  ['gone@example.net', 'invalid-input', '550 5.1.1 No such user'],
  ['later@example.net', 'tool-failed', '451 4.7.1 Greylisted'],
])('shows why %s is refused', async (to, kind, said) => {
  expect(await failure(send(serverWith('none'), { to: [to] }))).toMatchObject({
    kind,
    cause: `It answered: ${said}`,
  });
});

it('names a refused recipient, and delivers to the others', async () => {
  const error = await failure(send(serverWith('none'), { to: ['gone@example.net', ...mail.to] }));
  expect(error?.message).toMatch(/but not for gone@example.net/);
  expect(await arrived()).toMatchObject({ to: mail.to });
});

it('says who has the mail if a recipient is deferred', async () => {
  await expect(send(serverWith('none'), { to: ['later@example.net', ...mail.to] })).rejects.toMatchObject({
    kind: 'tool-failed',
    hints: { reached: mail.to },
  });
  expect(await arrived()).toMatchObject({ to: mail.to });
});

it.each(['starttls', 'tls'] as const)(
  "takes the CA's certificate in place of the server's with %s",
  async (security) => {
    await send({ ...serverWith(security), certificate: await readFile(join(folder, 'ca.pem'), 'utf8') });
    expect(await arrived()).toMatchObject({ loggedIn: true });
  },
);

it.each([
  ['550 5.7.30 Basic authentication is not supported for Client Submission.', /connector/],
  [
    '535 5.7.139 Authentication unsuccessful, SmtpClientAuthentication is disabled for the Tenant.',
    /connector/,
  ],
  [
    '535 5.7.139 Authentication unsuccessful, the user credentials were incorrect.',
    /Check user and password/,
  ],
])('knows the way out of %s', async (user, remedy) => {
  expect(await failure(send({ ...serverWith('starttls'), user }))).toMatchObject({
    kind: 'auth-failed',
    remedy: expect.stringMatching(remedy),
  });
});

it.each([
  ['kvm1', 'a@example.org', 'kvm1.example.org'],
  ['kvm1.example.net', 'a@example.org', 'kvm1.example.net'],
  ['kvm_1.localdomain', 'a@example.org', 'kvm-1.example.org'],
  ['localhost.localdomain', 'a@example.org', 'minime.example.org'],
])('%s, sending as %s, greets as %s', (host, sender, name) => expect(greetingName(host, sender)).toBe(name));
