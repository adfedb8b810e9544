import { at, numberOf, objectsOf, textOf, type JsonObject } from '#client/clinical';
import { currentLocale, listText } from '../../../i18n/locale.ts';
import { rangeText } from '../../../design/plot/plot-series.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import type { RecordView } from '../../../worker/record/record-view.ts';

/** The range on a result's page. It is called usual only if it is the normal one for everybody. */
export function referenceRangeRow({ json, rangeScope }: Pick<RecordView, 'json' | 'rangeScope'>) {
  const [range, scope] = [referenceRangeText(json), formatPhrase(rangeScope)];
  if (range === '') return undefined;
  return scope === ''
    ? { label: t('record.results.usual'), text: range }
    : { label: t('record.results.range'), text: listText([range, `(${scope})`], ' ') };
}

/** The range that the laboratory wrote beside its result, as text; empty when there is none, or several. */
export function referenceRangeText(resource: string | null): string {
  if (resource === null) return '';
  const json = JSON.parse(resource) as JsonObject;
  const [range, ...others] = objectsOf(json['referenceRange']);
  // If there are several ranges, each applies to a different population, so show none.
  if (range === undefined || others.length > 0) return '';
  const [low, high] = [numberOf(at(range, 'low', 'value')), numberOf(at(range, 'high', 'value'))];
  if (low === undefined && high === undefined) return textOf(range['text']) ?? '';
  const unit = textOf(at(range, low === undefined ? 'high' : 'low', 'unit')) ?? '';
  return listText([rangeText([low ?? -Infinity, high ?? Infinity]), currentLocale().unit(unit)], ' ').trim();
}
