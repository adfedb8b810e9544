/** Leads staff to their stand-in while their own node is away, tells them where they are, and leads them back. */
import './notices.css';
import { useEffect, useState } from 'preact/hooks';
import { sleep } from '#base';
import { Button, Icon, Link, Literal, Notice } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { currentPath, currentQuery } from '../../router/location.ts';
import { endSession } from '../../state/end-session.ts';
import { guestHome, type GuestHome } from '../../state/guest.ts';
import { connectionState, networkStatus } from '../../state/network.ts';
import { lastPerson, session } from '../../state/session.ts';
import { openingFragment, STAND_IN } from '../../state/stand-in-memory.ts';
import { unsavedWrites } from '../../state/unsaved-writes.ts';
import { WORK_FRAGMENT } from '../../worker/browser-store/database.ts';
import { keepingNext, safeNextPath } from '../public/next-path.ts';
import { hasHadGuests, packWork, rememberGuest, unpackWork } from './unfinished-work.ts';

export { explainRefusal } from './refusals.ts';

/** A form stores its draft 300 ms after the last key. */
const DRAFT_SETTLE_MS = 600;
const ROLES: ReadonlySet<string | undefined> = new Set(['doctor', 'staff', 'administrator', undefined]);
const MISSING = ['names', 'mail', 'notes', 'waiting', 'account'] as const;

interface StandIn {
  name: string;
  url: string;
  refusesPassphrases?: boolean;
}

const rememberedStandIn = (): StandIn | null =>
  JSON.parse(localStorage.getItem(STAND_IN) ?? 'null') as StandIn | null;

/** Below the top bar, on every page. */
export function StandInBanner() {
  const guest = lastPerson.value?.guest;
  const home = guestHome();
  useEffect(() => guest && home && rememberGuest(guest), [guest, home?.member]);
  const standIn = neededStandIn();
  const { kind } = session.value;
  const hasSignInForm = kind === 'locked' || (kind === 'signed-out' && currentPath.value === '/');
  return (
    <>
      {openingFragment.value.startsWith(WORK_FRAGMENT) ? <ArrivedWork /> : null}
      {hasSignInForm ? null : home !== undefined ? (
        <GuestBanner home={home} />
      ) : standIn === null ? null : (
        <div class="stand-in-banner no-print" role="status">
          <Icon name="info" />
          <div>
            <p>
              <strong>{t('stand-in.go', { name: standIn.name })}</strong> {t('stand-in.go.waiting')}
            </p>
            <StandInLink {...standIn} />
          </div>
        </div>
      )}
    </>
  );
}

/** Above the sign-in form, also on the lock screen, which covers the banner. */
export function SignInNotice({ hasCodeField }: { hasCodeField: boolean }) {
  const standIn = neededStandIn();
  const homes = networkStatus.value?.standsInFor ?? [];
  return (
    <>
      {standIn === null ? null : (
        <Notice
          title={t('stand-in.go', { name: standIn.name })}
          text={t(standIn.refusesPassphrases === true ? 'stand-in.go.code' : 'stand-in.go.text')}
        >
          <p>{t('stand-in.go.waiting')}</p>
          <StandInLink {...standIn} />
        </Notice>
      )}
      {homes.map((home) =>
        home.isActive ? (
          <Notice
            key={home.member}
            title={t(home.hasPassphrases ? 'stand-in.welcome' : 'stand-in.lapsed', { home: home.name })}
            text={t(home.hasPassphrases ? 'stand-in.welcome.text' : 'stand-in.lapsed.text', {
              home: home.name,
            })}
          >
            {hasCodeField || session.value.kind === 'locked' ? null : (
              <Link to={keepingNext('/recover/code', currentQuery.value)}>{t('stand-in.code.confirm')}</Link>
            )}
          </Notice>
        ) : hasHadGuests(home.member) ? (
          <Notice key={home.member} tone="good" title={t('stand-in.back', { home: home.name })}>
            <p>{t('stand-in.back.sign-in')}</p>
            <ReturnButton home={home} />
          </Notice>
        ) : null,
      )}
    </>
  );
}

/** The stand-in, while this node does not answer or reaches no other member. It serves only staff. */
function neededStandIn(): StandIn | null {
  const status = networkStatus.value;
  const isCutOff = status?.condition === 'stopped' && status.reachable <= 1;
  const isAway = connectionState.value === 'lost' ? navigator.onLine : isCutOff;
  return isAway && ROLES.has(lastPerson.value?.role) ? rememberedStandIn() : null;
}

/** Opens a new tab, so that a form that is open here keeps what was typed. */
function StandInLink({ name, url }: StandIn) {
  return (
    <p class="stand-in-link">
      <a class="button is-primary" href={addressAt(url)} target="_blank" rel="noreferrer">
        {t('stand-in.go.action', { name })}
      </a>
      <Literal isCode>{new URL(url).host}</Literal>
    </p>
  );
}

/** The same page at another member, after a sign-in there. */
function addressAt(origin: string, query = ''): string {
  const next = currentPath.value === '/' ? safeNextPath(currentQuery.value) : currentPath.value + query;
  return new URL(next === undefined ? '/' : `/?next=${encodeURIComponent(next)}`, origin).href;
}

function GuestBanner({ home }: { home: GuestHome }) {
  const names = { home: home.name, here: networkStatus.value?.name ?? '' };
  return (
    <div class="stand-in-banner no-print" data-tone={home.isActive ? 'wait' : 'good'} role="status">
      <Icon name={home.isActive ? 'warning' : 'success'} />
      {home.isActive ? (
        <div>
          <p>
            <strong>{t('stand-in.guest', names)}</strong> {t('stand-in.guest.text', names)}
          </p>
          <details>
            <summary>{t('stand-in.missing')}</summary>
            <ul>
              {MISSING.map((what) => (
                <li key={what}>{t(`stand-in.missing.${what}`, names)}</li>
              ))}
            </ul>
          </details>
        </div>
      ) : (
        <div>
          <p>
            <strong>{t('stand-in.back', names)}</strong> {t('stand-in.back.text', names)}
          </p>
          <ReturnButton home={home} />
        </div>
      )}
    </div>
  );
}

function ReturnButton({ home: { member, name, url } }: { home: GuestHome }) {
  const [state, setState] = useState<'ready' | 'packing' | 'failed'>('ready');
  const leave = async (): Promise<void> => {
    setState('packing');
    await sleep(DRAFT_SETTLE_MS);
    const link = document.createElement('a');
    link.href = addressAt(url, currentQuery.value) + (await packWork(member));
    // Her own node's page takes work without asking only from its stand-in.
    link.referrerPolicy = 'origin';
    endSession('sign-out');
    link.click();
    setState('ready');
  };
  const isSaving = unsavedWrites.value.some(({ isRunning }) => isRunning);
  return (
    <>
      <Button
        isBusy={state === 'packing'}
        disabled={isSaving}
        onClick={() => void leave().catch(() => setState('failed'))}
      >
        {t('stand-in.back.action', { home: name })}
      </Button>
      {state === 'failed' ? (
        <Notice tone="halt" {...titleAndText('stand-in.back.failed')}>
          <a href={url}>
            <Literal>{url}</Literal>
          </a>
        </Notice>
      ) : null}
    </>
  );
}

const clearFragment = (): void =>
  history.replaceState(history.state, '', location.pathname + location.search);

/** Stores the work that came with the link from the stand-in. Any site can make such a link, so others need a yes. */
function ArrivedWork() {
  const [state, setState] = useState<'unasked' | 'storing' | 'stored' | 'failed'>('unasked');
  const source = rememberedStandIn()?.url;
  const isFromStandIn = source !== undefined && document.referrer === new URL(source).href;
  const close = (): void => {
    clearFragment();
    openingFragment.value = '';
  };
  const store = async (): Promise<void> => {
    setState('storing');
    const isNew = await unpackWork(openingFragment.value).catch(() => undefined);
    setState(isNew === undefined ? 'failed' : 'stored');
    if (isNew === undefined) return;
    if (isNew) clearFragment();
    else close();
  };
  useEffect(() => void (isFromStandIn && store()), [isFromStandIn]);
  if (state === 'storing' || (state === 'unasked' && isFromStandIn)) return null;
  return (
    <div class="stand-in-banner no-print" data-tone={state === 'stored' ? 'good' : 'wait'} role="status">
      <Icon name={state === 'stored' ? 'success' : 'warning'} />
      <div>
        <p>{t(`stand-in.arrived.${state}`)}</p>
        {state === 'stored' ? null : (
          <Button kind="secondary" onClick={() => void store()}>
            {t(state === 'failed' ? 'design.retry' : 'stand-in.arrived.keep')}
          </Button>
        )}
        <Button kind="quiet" onClick={close}>
          {t('unsaved.dismiss')}
        </Button>
      </div>
    </div>
  );
}
