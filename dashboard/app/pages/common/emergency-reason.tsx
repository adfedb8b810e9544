import { Literal } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** What the doctor of an emergency wrote, or that it was not sealed to the reader. */
export function EmergencyReasonQuote({ text }: { text: string | null }) {
  return text === null ? (
    <p class="soft small">{t('sharing.emergency.text.sealed')}</p>
  ) : (
    <p>
      <span class="soft">{t('sharing.emergency.text')}</span> <Literal>{text}</Literal>
    </p>
  );
}
