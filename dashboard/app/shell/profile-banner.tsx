import { useEffect } from 'preact/hooks';
import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { Icon, Link, Notice, PageLayout } from '../design/index.ts';
import { t } from '../i18n/translate.ts';
import { personNameText } from '../pages/common/name-text.ts';
import { currentPath } from '../router/location.ts';
import { profileIn } from '../router/profile-paths.ts';
import { useCall } from '../state/use-call.ts';

/** The reason why the user cannot open the ward's profile. */
const refusal = signal<'not-guardian' | 'no-keys' | undefined>(undefined);

/**
 * Shows on every page which ward a guardian is acting for, with a link back to the guardian's own profile.
 */
export function ProfileBanner({ ward }: { ward: string }) {
  const state = useCall('patient.listGuardians', undefined);
  const row = state.kind === 'ready' ? state.value.wards.find(({ patient }) => patient === ward) : undefined;
  const isGuardian = state.kind !== 'ready' || row?.state === 'active';
  const found = !isGuardian ? 'not-guardian' : row?.hasKeys === false ? 'no-keys' : undefined;
  useEffect(() => {
    refusal.value = found;
    return () => (refusal.value = undefined);
  }, [found]);
  const name = personNameText(row?.patientName ?? '', ward);
  return (
    <section class="banner profile-banner no-print" aria-label={t('profile.current')}>
      <Icon name="people" />
      <div>
        <strong>{t(isGuardian ? 'ties.guardian.acting' : 'profile.not-acting', { name })}</strong>
        {currentPath.value.startsWith('/account') ? <span>{t('profile.own-account')}</span> : null}
        <Link to="/patient">{t('profile.back')}</Link>
      </div>
    </section>
  );
}

/**
 * Replaces a ward's pages with an explanation if the profile cannot be opened. The worker refuses their calls
 * anyway.
 */
export function ProfileGuard({ children }: { children: ComponentChildren }) {
  const why = profileIn(currentPath.value) ? refusal.value : undefined;
  // These pages open no record, so they work without the keys.
  const needsKeys = !/\/(sharing|profiles|account)$/.test(currentPath.value);
  if (why === undefined || (why === 'no-keys' && !needsKeys)) return <>{children}</>;
  const isGuardian = why === 'no-keys';
  return (
    <PageLayout title={t(isGuardian ? 'profile.locked' : 'ties.guardian.ward.not')}>
      <Notice tone="wait" text={t(isGuardian ? 'ties.guardian.ward.keys' : 'ties.guardian.ward.not.text')} />
    </PageLayout>
  );
}
