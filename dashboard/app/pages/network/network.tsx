import './network.css';
import { useEffect, useState } from 'preact/hooks';
import type { NodeStatus } from '#client/sdk';
import { Literal, Tag } from '../../design/index.ts';
import { connectionState, networkStatus, recentBlocks } from '../../state/network.ts';
import { relativeTimeText, timeText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { BlocksTable } from './blocks-table.tsx';
import {
  healthWhenDisconnected,
  institutionStatus,
  isVoting,
  networkHealth,
  phaseText,
  type NetworkHealth,
} from './health.ts';

/** The network as this node sees it, live. */
export function Page() {
  const now = networkStatus.value;
  const isLost = connectionState.value === 'lost';
  const health = isLost
    ? healthWhenDisconnected(now)
    : now === undefined
      ? ({ tone: 'waiting', headline: t('network.asking'), detail: t('network.asking.detail') } as const)
      : networkHealth(now);
  useEffect(() => {
    document.title = `${health.headline} · ${now?.name ?? t('network.this')} · ${t('shell.name')}`;
  }, [health.headline, now?.name]);
  return (
    <div class="network-page">
      <header class="network-head">
        <p class="eyebrow">{t('network.eyebrow')}</p>
        <h1 id="name" tabIndex={-1}>
          {now === undefined ? t('network.this') : <Literal>{now.name}</Literal>}
        </h1>
        <p class="network-name">{now === undefined ? null : <Literal>{now.network}</Literal>}</p>
      </header>
      <HealthPanel health={health} status={now} />
      <NetworkStats status={now} />
      <div class="columns">
        <InstitutionList status={now} />
        <BlocksTable blocks={recentBlocks.value} status={now} />
      </div>
      <Guarantees />
      <Identity status={now} />
    </div>
  );
}

function HealthPanel({ health, status: now }: { health: NetworkHealth; status: NodeStatus | undefined }) {
  const votes = (now?.validators ?? []).map(isVoting).toSorted((a, b) => Number(b) - Number(a));
  return (
    <section class="condition" id="condition" data-tone={health.tone} aria-labelledby="condition-title">
      <h2 id="condition-title" class="hidden">
        {t('network.condition')}
      </h2>
      <div role="status" aria-live="polite">
        <p id="headline" class="headline">
          {health.headline}
        </p>
        <p id="detail" class="detail">
          {health.detail}
        </p>
      </div>
      <div class="quorum" aria-hidden="true">
        <ol id="segments" class="segments">
          {votes.map((isIn, i) => (
            <li key={i} class={`${isIn ? 'is-in' : 'is-out'}${i + 1 === now?.quorum ? ' is-quorum' : ''}`} />
          ))}
        </ol>
        <p id="quorum" class="quorum-text">
          {now === undefined ? '' : t('network.quorum', { quorum: now.quorum, total: now.validators.length })}
        </p>
      </div>
    </section>
  );
}

function NetworkStats({ status: now }: { status: NodeStatus | undefined }) {
  const stat = (id: string, label: string, value: number | undefined, note: string) => (
    <div>
      <dt>{label}</dt>
      <dd>
        <span id={id} class="figure" translate={false}>
          {value ?? '–'}
        </span>
        <span class="note">{note}</span>
      </dd>
    </div>
  );
  return (
    <section class="facts" aria-labelledby="facts-title">
      <h2 id="facts-title" class="hidden">
        {t('network.figures')}
      </h2>
      <dl>
        {stat('height', t('network.height'), now?.height, t('network.height.note'))}
        {stat(
          'round',
          t('network.round'),
          now?.round,
          now === undefined ? t('network.phase.none') : phaseText(now.phase),
        )}
        <div>
          <dt>{t('network.last')}</dt>
          <dd>
            <LastBlock status={now} />
          </dd>
        </div>
        {stat('waiting', t('network.waiting'), now?.mempool, t('network.waiting.note'))}
      </dl>
    </section>
  );
}

/** Shows the age of the last block. It is the only figure that updates on a timer. */
function LastBlock({ status: now }: { status: NodeStatus | undefined }) {
  const [, setSecond] = useState(0);
  useEffect(() => {
    const timer = window.setInterval(() => setSecond((n) => n + 1), 1000);
    return () => window.clearInterval(timer);
  }, []);
  if (now === undefined || now.height === 0) {
    return (
      <>
        <span id="ago" class="figure">
          {t('network.last.none')}
        </span>
        <span class="note">{t('network.last.first')}</span>
      </>
    );
  }
  return (
    <>
      <span id="ago" class="figure">
        {relativeTimeText(Date.now() - now.timeMs)}
      </span>
      <time class="note" translate={false} dateTime={new Date(now.timeMs).toISOString()}>
        {timeText(now.timeMs)}
      </time>
    </>
  );
}

function Guarantees() {
  return (
    <section class="promises" aria-labelledby="promises-title">
      <h2 id="promises-title" class="hidden">
        {t('network.promises')}
      </h2>
      {(['stores', 'keys', 'about'] as const).map((each) => (
        <div key={each} class="panel">
          <h3>{t(`network.${each}`)}</h3>
          <p>{t(`network.${each}.text`)}</p>
        </div>
      ))}
    </section>
  );
}

/** The current version of the ledger's rules, and any scheduled next one. */
function rulesText({ inForce, next }: NonNullable<NodeStatus['rules']>): string {
  return next === null
    ? t('network.rules.now', { version: inForce })
    : t('network.rules.next', { version: inForce, next: next.version, height: next.fromHeight });
}

function Identity({ status: now }: { status: NodeStatus | undefined }) {
  const rows = [
    ['version', now?.version],
    ['rules', now?.rules === undefined ? undefined : rulesText(now.rules)],
    ['since', now === undefined ? undefined : timeText(now.startedAtMs)],
    ['node', now?.node],
    ['chain', now?.chainId],
    ['state', now?.stateRoot],
  ] as const;
  return (
    <dl class="identity">
      {rows.map(([name, value]) => (
        <div key={name}>
          <dt>{t(`network.${name}`)}</dt>
          <dd id={name}>
            {name === 'rules' ? (
              (value ?? '–')
            ) : (
              <Literal isCode={name !== 'version' && name !== 'since'}>{value ?? '–'}</Literal>
            )}
          </dd>
        </div>
      ))}
    </dl>
  );
}

function InstitutionList({ status }: { status: NodeStatus | undefined }) {
  const validators = status?.validators ?? [];
  const coming = status?.rules?.coming ?? 0;
  return (
    <section class="panel" aria-labelledby="institutions-title">
      <h2 id="institutions-title">{t('network.institutions')}</h2>
      <ul id="institutions" class="institutions">
        {validators.map((each) => {
          const isIn = isVoting(each);
          return (
            <li key={each.id} class={isIn ? 'is-in' : 'is-out'}>
              <span class="dot" aria-hidden="true" />
              <span class="institution-name">
                <Literal>{each.name}</Literal> {each.self ? <Tag>{t('network.self')}</Tag> : null}
              </span>
              <span class="reach">{t(isIn ? 'network.reach.in' : 'network.reach.out')}</span>
              <span class="standing">{institutionStatus(each, status?.height ?? 0)}</span>
              {(each.rules ?? 0) < coming ? (
                <span class="unready">{t('network.rules.unready', { version: coming })}</span>
              ) : null}
            </li>
          );
        })}
      </ul>
      {validators.length === 0 ? (
        <p id="institutions-empty" class="empty">
          {t('network.institutions.empty')}
        </p>
      ) : null}
    </section>
  );
}
