import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { worklist } from '../../state/worklist.ts';

/** Marks a page that shows the worklist's findings as incomplete, while older records are being searched. */
export function IncompleteNotice() {
  const patients = worklist.value?.remaining;
  return patients === undefined ? null : (
    <Notice
      tone="wait"
      title={t('urgent.incomplete.title')}
      text={t('urgent.incomplete.text', { patients })}
    />
  );
}
