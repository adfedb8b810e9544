import { t } from '../../words/translate.ts';

/** Codes and ranges, for the few who look for them. */
export function SearchHelp({ isShared = false }: { isShared?: boolean }) {
  return (
    <details class="no-print">
      <summary>{t('doctor.search.more')}</summary>
      <p>{t('doctor.search.codes')}</p>
      {isShared ? <p>{t('doctor.search.codes.shared')}</p> : null}
    </details>
  );
}
