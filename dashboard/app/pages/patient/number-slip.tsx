import '../account/recovery-sheet.css';
import { Button, Literal, PageLayout, QrCode } from '../../design/index.ts';
import { session } from '../../state/session.ts';
import { t } from '../../i18n/translate.ts';

/**
 * A slip to print and carry, so that a doctor can identify a patient who is unable to speak. It grants no
 * access.
 */
export function Page() {
  const now = session.value;
  if (now.kind !== 'signed-in') return null;
  const { id, name } = now.person;
  return (
    <PageLayout title={t('account.slip')} lead={t('account.slip.text')}>
      <section class="recovery-sheet recovery-columns" aria-label={t('account.slip')}>
        <div>
          <h2>
            <Literal>{name}</Literal>
          </h2>
          <p>{t('account.slip.finder')}</p>
          <p class="soft small">
            <Literal isCode>{id}</Literal>
          </p>
        </div>
        <QrCode text={`${location.origin}/doctor/requests/new?patient=${id}`} />
      </section>
      <div class="actions">
        <Button onClick={() => window.print()}>{t('design.print')}</Button>
      </div>
    </PageLayout>
  );
}
