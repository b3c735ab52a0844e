import type { ErrorInfo } from '../../../../contract/errors.ts';
import { DeliveryError, type Messenger } from '../../../ports/messenger.ts';
import { type Answer, type WebRequest, webRequest } from './webRequest.ts';

/** The paths of Healthchecks: a UUID, or a ping key and a slug. */
const ofHealthchecks = /^https?:\/\/hc-ping\.com\/|\/ping\/.|\/[\da-f]{8}-[\da-f-]{27}$/;

export function webhooks(version: string): Pick<Messenger, 'post' | 'ping'> {
  const call = (url: string, request: WebRequest): Promise<Answer> => {
    // Discord may block clients that do not name themselves in this form.
    const agent = /\/api\/(?:v\d+\/)?webhooks\//.test(url)
      ? `DiscordBot (Minime, ${version})`
      : `Minime/${version}`;
    return webRequest(url, { ...request, headers: { ...request.headers, 'user-agent': agent } });
  };
  return {
    async post(url, content, certificate) {
      const isText = typeof content === 'string';
      const headers = { 'content-type': isText ? 'text/plain; charset=utf-8' : 'application/json' };
      const body = isText ? content : JSON.stringify(content);
      const answer = await call(url, { method: 'POST', headers, body, certificate });
      if (answer.status >= 300) throw refused(url, 'notification', answer);
    },
    async ping(url, certificate) {
      // A check of Healthchecks can be set to ignore GET, and still answers OK. Uptime Kuma 1 knows only GET.
      let answer = ofHealthchecks.test(url) ? await call(url, { method: 'POST', certificate }) : undefined;
      if (answer === undefined || [403, 404, 405, 501].includes(answer.status))
        answer = await call(url, { method: 'GET', certificate });
      // Healthchecks answers with status 200 even then.
      if (answer.status >= 300 || /^OK \((?:not found|rate limited)\)/.test(answer.said))
        throw refused(url, 'ping', answer);
    },
  };
}

function refused(url: string, what: string, answer: Answer): DeliveryError {
  const { status, said } = answer;
  const retryAfterMs = retryAfter(answer);
  const info = {
    message: `${new URL(url).host} did not take the ${what}${status < 300 ? '' : `: HTTP status ${status}`}.`,
    ...(said === '' ? {} : { cause: `It answered: ${said}` }),
    ...(retryAfterMs !== undefined && status >= 400 ? notNow : meaningOf(answer)),
  };
  return new DeliveryError(info, { retryAfterMs, mayPass: mayBeOfProxy(answer) });
}

/**
 * While the service behind it is down, a proxy may have no route, or show a page that takes no POST. The services themselves
 * refuse in JSON or, like Slack, with a code such as `no_service`, and Discord restricts those who then try again.
 */
const mayBeOfProxy = ({ status, said }: Answer): boolean =>
  [302, 303, 307, 403, 404, 405].includes(status) && !/^(?:\{|[a-z]+_[a-z])/.test(said);

const notNow = { kind: 'tool-failed' } as const;

function meaningOf({ status, headers }: Answer): Pick<ErrorInfo, 'kind' | 'remedy'> {
  if (status < 300 || status >= 500 || [408, 425, 429].includes(status)) return notNow;
  if (status < 400) {
    // The rest of the new address is as secret as that of the old one.
    const target =
      /^https?:\/\/[\w.:[\]-]{1,260}(?=[/?#]|$)/.exec(headers.location ?? '')?.[0] ?? 'another address';
    return {
      kind: 'not-found',
      remedy: `It redirects to ${target}, and Minime follows no redirect. Enter the final address.`,
    };
  }
  if (status === 401 || status === 403)
    return { kind: 'auth-failed', remedy: 'Check the token in the address.' };
  if (status === 404 || status === 410)
    return { kind: 'not-found', remedy: 'Check the address: it may have been deleted.' };
  return { kind: 'invalid-input', remedy: 'Check that the address belongs to the chosen service.' };
}

/** RFC 9110 allows seconds or a date. The date is by the server's clock. */
function retryAfter({ headers: { 'retry-after': after = '', date = '' } }: Answer): number | undefined {
  const ms = /^[\d.]+$/.test(after)
    ? Number(after) * 1000
    : Date.parse(after) - (Date.parse(date) || Date.now());
  return ms > 0 ? ms : undefined;
}
