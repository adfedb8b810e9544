import { FocusOnMount, Page as Frame } from '../../design/index.ts';
import { navigate } from '../../router/location.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { RecoverySheet } from '../account/recovery-sheet.tsx';

/** Who has applied keeps the recovery code, before anything else. */
export function Registered({ made }: { made: OutputOf<'account.register'> }) {
  return (
    <FocusOnMount>
      <Frame title={t('public.registered.title')} lead={t('public.registered.lead')}>
        <RecoverySheet
          code={made.recoveryCode}
          person={made.person}
          onDone={() => navigate('/account/application', 'replace')}
        />
      </Frame>
    </FocusOnMount>
  );
}
