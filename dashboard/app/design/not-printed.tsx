import { t } from '../i18n/translate.ts';

/** Stands in for a "Show more" button on paper, where the list would otherwise look complete. */
export const NotPrinted = ({ count }: { count: number }) =>
  count > 0 ? <p class="print-only">{t('design.not-printed', { count })}</p> : null;
