import { CopyCode } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** The user's account number. A patient is told whom to give it to, because it can reveal who treats her. */
export function AccountNumber({ id, role }: { id: string; role: string }) {
  return (
    <>
      <CopyCode code={id} label={t('account.number')} />
      {role === 'patient' ? <p class="hint">{t('account.number.who')}</p> : null}
    </>
  );
}
