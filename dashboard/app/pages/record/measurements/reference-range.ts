import { listText } from '../../../i18n/locale.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import type { RecordView } from '../../../worker/record/record-view.ts';

/** The range on a result's page. It is called usual only if it is the normal one for everybody. */
export function referenceRangeRow({ range }: Pick<RecordView, 'range'>) {
  if (range === undefined) return undefined;
  const [bounds, scope] = [formatPhrase(range.bounds), formatPhrase(range.scope)];
  return scope === ''
    ? { label: t('record.results.usual'), text: bounds }
    : { label: t('record.results.range'), text: listText([bounds, `(${scope})`], ' ') };
}
