import type { ComponentType } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { LinkDialog } from '../pages/openid/link-dialog.tsx';
import { RouterView } from '../router/router-view.tsx';
import { networkStatus, reconnectNetworkEvents, watchNetwork } from '../state/network.ts';
import { accountErasure } from '../state/account-erasure.ts';
import { actingFor } from '../state/profile.ts';
import { lastPerson, session } from '../state/session.ts';
import { standInNotices, watchStandIn } from '../state/stand-in.ts';
import { call } from '../worker/rpc/call.ts';
import { t, withDeferredTexts } from '../i18n/translate.ts';
import { AlertBanner } from './alert-banner.tsx';
import { shellDialog } from '../state/shell-dialog.ts';
import { UrgentBanner } from './urgent-banner.tsx';
import { lockWhenIdle } from './idle-lock.ts';
import { LockScreen } from './lock-screen.tsx';
import { MainArea } from './main-area.tsx';
import { Masthead } from './masthead.tsx';
import { LanguageSwitcher } from './language-switcher.tsx';
import { SectionMenu } from './navigation.tsx';
import { NetworkBanner } from './network-banner.tsx';
import { OutboxNotice } from './outbox-notice.tsx';
import { PendingAuditNotice } from './pending-audit-entries.tsx';
import { ProfileBanner, ProfileGuard } from './profile-banner.tsx';
import { RestartNotice } from './restart-notice.tsx';
import { SecondFactorNotice } from './second-factor-notice.tsx';
import { KeepDraftsDialog } from './keep-drafts-dialog.tsx';
import { auditPrinting } from './print-audit.ts';
import { namePrintedPages } from './print-name.ts';
import { followClient } from '../state/live.ts';
import { currentPath } from '../router/location.ts';
import { loadFastCryptoWhenIdle } from '../state/fast-crypto.ts';
import { whenIdle } from '../state/when-idle.ts';
import { watchTasks } from '../state/watch-tasks.ts';
import { menuOf } from '../router/menu.ts';
import { timeZoneName } from '../i18n/format.ts';
import { watchCalendarAndPrinting } from '../i18n/relative-time.ts';
import { loadOwnUnits } from '../state/remember-units.ts';

/**
 * The menu's counts are deferred until the first page has loaded. With 200 patients, counting would delay the page by
 * seconds. It takes several idle checks, because a page is also idle while its scripts load.
 */
const FIRST_PAGE = { idleChecks: 3, checksMax: 60 };
/** The pages that show blocks or the node's whole status. */
const NODE_PAGES: ReadonlySet<string> = new Set(['/network', '/administrator/node']);

/** The node has ended the session: lock the page at once, and have the worker wipe the keys. */
function onSessionEnded(isClosed: boolean): void {
  const now = session.value;
  // During an account erasure, the sign-out happens when the erasure call returns.
  if (now.kind !== 'signed-in' || accountErasure.value === 'running') return;
  const reason = isClosed ? 'closed' : 'ended';
  session.value = { kind: 'locked', name: now.person.name, reason };
  void call('account.lockBecause', { reason });
}

/** Increments when a different person signs in, so that none of the previous person's pages stay mounted. */
function usePersonCount(): number {
  const now = session.value;
  const last = useRef<{ id: string | undefined; count: number }>({ id: undefined, count: 0 });
  // Signing out already unmounts the user's pages, so forget the user. Otherwise the next applicant's
  // registration would cause a remount, losing the page with the recovery code.
  if (now.kind === 'signed-out') last.current.id = undefined;
  if (now.kind === 'signed-in' && now.person.id !== last.current.id) {
    const isFirst = last.current.id === undefined;
    last.current = { id: now.person.id, count: last.current.count + (isFirst ? 0 : 1) };
  }
  return last.current.count;
}

/** The frame around every page. */
export function Shell() {
  const now = session.value;
  const role = now.kind === 'signed-in' ? now.person.role : undefined;
  const personCount = usePersonCount();
  useEffect(() => {
    watchNetwork(onSessionEnded, () => NODE_PAGES.has(currentPath.value));
    watchStandIn();
    auditPrinting();
    namePrintedPages();
    watchCalendarAndPrinting();
    return lockWhenIdle();
  }, []);
  const person = now.kind === 'signed-in' ? now.person.id : undefined;
  useEffect(() => {
    if (person === undefined) return;
    reconnectNetworkEvents();
    let stopClient: (() => void) | undefined;
    const cancel = whenIdle(FIRST_PAGE, () => {
      watchTasks();
      stopClient = followClient();
    });
    return () => {
      cancel();
      stopClient?.();
    };
  }, [person]);
  useEffect(() => (person === undefined ? undefined : loadFastCryptoWhenIdle()), [person]);
  useEffect(() => (person === undefined ? undefined : loadOwnUnits()), [person]);
  const isProfessional = (lastPerson.value?.role ?? 'patient') !== 'patient';
  const isLocked = now.kind === 'locked';
  const isActive = now.kind === 'signed-in' && now.person.state === 'active';
  const mayNeedSecondFactor =
    now.kind === 'signed-in' && role !== 'patient' && now.person.state !== 'suspended';
  const ward = role === 'patient' && isActive ? actingFor.value : '';
  const menu =
    now.kind === 'signed-in' && now.person.state !== 'suspended'
      ? menuOf(now.person.isReceptionist ? 'receptionist' : now.person.role, isActive, ward)
      : [];
  return (
    <>
      <a class="skip" href="#content" hidden={isLocked}>
        {t('shell.skip')}
      </a>
      <div class={isProfessional ? 'app is-professional' : 'app'} inert={isLocked}>
        <Masthead menu={menu} ward={ward} />
        {ward === '' ? null : <ProfileBanner key={`${person} ${ward}`} ward={ward} />}
        <NetworkBanner />
        {standInNotices.value && <standInNotices.value.StandInBanner />}
        {isActive ? <UrgentBanner /> : null}
        {isActive && role === 'patient' ? <LazyAdviceBanner key={`advice ${person}`} ward={ward} /> : null}
        {isActive ? <AlertBanner /> : null}
        <div class="frame">
          <SectionMenu menu={menu} />
          <MainArea>
            {role === undefined ? null : <OutboxNotice key={`outbox ${person}`} />}
            {(role === 'doctor' || role === 'staff' || role === 'patient') && isActive ? (
              <PendingAuditNotice key={person} />
            ) : null}
            {role === undefined ? null : <RestartNotice key={`restart ${person}`} />}
            {mayNeedSecondFactor ? (
              <SecondFactorNotice key={`factor ${person}`} isApplicant={!isActive} />
            ) : null}

            <ProfileGuard>
              <RouterView key={personCount} />
            </ProfileGuard>
            {isActive ? shellDialog.value : null}
          </MainArea>
        </div>
        <Footer />
      </div>
      {isLocked ? <LockScreen reason={now.reason} /> : null}
      <KeepDraftsDialog />
      {isActive && role !== 'patient' ? <LinkDialog key={person} account={now.person.name} /> : null}
    </>
  );
}

/** The home page has the advice itself, so the banner loads when the patient first leaves it. */
function LazyAdviceBanner({ ward }: { ward: string }) {
  const [module, setModule] = useState<{ AdviceBanner: ComponentType<{ ward: string }> }>();
  const path = currentPath.value;
  useEffect(() => {
    if (module === undefined && path !== '/' && path !== '/patient')
      withDeferredTexts(import('./advice-banner.tsx')).then(setModule, () => undefined);
  }, [path]);
  return module === undefined ? null : <module.AdviceBanner ward={ward} />;
}

function Footer() {
  const name = networkStatus.value?.name;
  const now = session.value;
  const isPatient = now.kind === 'signed-in' && now.person.role === 'patient';
  return (
    <footer class="footer">
      <p>
        <span class="no-print">{name === undefined ? '' : t('shell.footer.node', { name })}</span>{' '}
        {t('shell.footer.zone', { zone: timeZoneName() })}
      </p>
      <ul>
        <li>
          <a href="/help">{t('shell.help')}</a>
        </li>
        <li>
          <a href="/network">{t('shell.network')}</a>
        </li>
        <li>
          <a href="/verify">{t('shell.footer.verify')}</a>
        </li>
        <li>
          <a href="/about">{t('shell.footer.about')}</a>
        </li>
        {isPatient ? null : (
          <li>
            <a href="/api/v1/openapi.json">{t('shell.footer.api')}</a>
          </li>
        )}
        {now.kind === 'signed-in' ? (
          <li>
            <LanguageSwitcher />
          </li>
        ) : null}
      </ul>
    </footer>
  );
}
