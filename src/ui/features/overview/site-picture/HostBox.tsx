import { memo } from 'react';
import { isSameJson } from '../../../../contract/stored/unknownFields.ts';
import { shortenMiddle } from '../../../components/format.ts';
import { Status, StatusIcon } from '../../../components/status/Status.tsx';
import { type DrawnHost, linkTone } from './drawnHosts.ts';
import { texts } from './texts.ts';

const linkWords = ({ link, state }: DrawnHost['links'][number]): string =>
  texts.link(link, texts.linkStates[state]);

/** One host: its heartbeat links above it, its VMs in it, and its quorum disk below it. */
export const HostBox = memo(function HostBox({ host, vmsHref }: { host: DrawnHost; vmsHref: string }) {
  const { name, href, platform, status, links, disk, vms, vmCount } = host;
  return (
    <li className="mm-site-place">
      <div className={`mm-site-host mm-site-${status.tone}`}>
        <div className="mm-site-head">
          <a href={href} title={name} aria-label={href && texts.named(name, status.word)}>
            {shortenMiddle(name, 22)}
          </a>
          <span className="mm-dim">{platform}</span>
          <Status tone={status.tone}>{status.word}</Status>
        </div>
        {vmCount === 0 ? (
          <p className="mm-dim">{texts.noVms}</p>
        ) : (
          <ul className="mm-site-vms" aria-label={texts.vmsOf(name)}>
            {vms.map((vm) => (
              <li key={vm.key}>
                <Vm vm={vm} />
              </li>
            ))}
            {vmCount > vms.length ? (
              <li>
                <a href={vmsHref}>{texts.moreVms(vmCount - vms.length)}</a>
              </li>
            ) : null}
          </ul>
        )}
      </div>
      <div className="mm-site-links">
        {links.map((one) => (
          <div key={one.link} className={`mm-site-link mm-site-${linkTone[one.state]}`}>
            <Status tone={linkTone[one.state]}>{linkWords(one)}</Status>
          </div>
        ))}
      </div>
      {disk === undefined ? null : (
        <div className={`mm-site-disk mm-site-${disk.tone}`}>
          <Status tone={disk.tone}>{texts.disk(disk.word)}</Status>
        </div>
      )}
    </li>
  );
}, isSameJson);

function Vm({ vm: { name, href, tone, word } }: { vm: DrawnHost['vms'][number] }) {
  const named = texts.named(name, word);
  return (
    <a className={`mm-site-vm mm-site-${tone}`} href={href} title={named} aria-label={named}>
      <StatusIcon tone={tone} />
      <span>{tone === 'ok' ? name : named}</span>
    </a>
  );
}

/** One of many hosts: a line for each link above its name, and one for its quorum disk below. */
export const HostTile = memo(function HostTile({ host }: { host: DrawnHost }) {
  const { name, href, status, worst, links, disk, vmCount } = host;
  const summary = [
    texts.named(name, status.word),
    texts.vms(vmCount),
    ...links.map(linkWords),
    ...(disk === undefined ? [] : [texts.disk(disk.word)]),
  ].join('. ');
  return (
    <li>
      {links.map(({ link, state }) => (
        <div key={link} className={`mm-site-line mm-site-${linkTone[state]}`} />
      ))}
      <a className={`mm-site-tile mm-site-${worst}`} href={href} title={summary}>
        <StatusIcon tone={worst} />
        <span aria-hidden>{shortenMiddle(name, 11)}</span>
        <span aria-hidden className="mm-dim">
          {vmCount}
        </span>
        <span className="pf-v6-screen-reader">{summary}</span>
      </a>
      {disk === undefined ? null : <div className={`mm-site-foot mm-site-${disk.tone}`} />}
    </li>
  );
}, isSameJson);
