import '../common/link-cards.css';
import { useState } from 'preact/hooks';
import { FocusOnMount, Link, PageLayout } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { parseAccountNumber } from '../common/account-number.ts';
import { RecoveryRequestReady } from '../public/recover-via-institution.tsx';
import { CardForm } from './card-form.tsx';

function claimInput(text: string) {
  const person = parseAccountNumber(text);
  return person === '' ? { card: text } : { person };
}

/** Lets a patient who was enrolled at a desk create keys and claim the account. */
export function Page() {
  const [made, setMade] = useState<OutputOf<'desk.requestClaim'>>();
  return (
    <PageLayout title={t('desk.claim.title')} lead={t('desk.claim.lead')}>
      <ol class="numbered">
        <li>{t('desk.claim.create')}</li>
        <li>{t('desk.claim.visit')}</li>
        <li>{t('desk.claim.wait')}</li>
        <li>
          <Link to="/recover/code">{t('desk.claim.sign-in')}</Link>
        </li>
      </ol>
      {made === undefined ? (
        <>
          <CardForm
            action={t('desk.claim.action')}
            call="desk.requestClaim"
            input={claimInput}
            onDone={setMade}
          />
          <h2>{t('desk.claim.no-card')}</h2>
          <p>{t('desk.claim.no-card.text')}</p>
        </>
      ) : (
        <FocusOnMount>
          <RecoveryRequestReady made={made} next={t('desk.claim.visit')} />
        </FocusOnMount>
      )}
    </PageLayout>
  );
}
