import { Literal } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** The doctor's reason for an emergency, or a note that it was not encrypted for this user. */
export function EmergencyReasonQuote({ text }: { text: string | null }) {
  return text === null ? (
    <p class="soft small">{t('sharing.emergency.text.sealed')}</p>
  ) : (
    <p>
      <span class="soft">{t('sharing.emergency.text')}</span> <Literal>{text}</Literal>
    </p>
  );
}
