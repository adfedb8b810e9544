/** Starts a new entry, or a medicine's stop, from a row that the chart quotes from a letter. */
import type { ComponentChildren } from 'preact';
import type { KeyInformationEntry } from '#client/clinical';
import { Loading, Notice } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { QuotedRowView } from '../../worker/record/quote-view.ts';
import { CallResult } from '../common/call-result.tsx';
import { QuotedRow } from '../record/quoted-row.tsx';
import type { ChartFormProps } from './chart-forms.ts';

type FromLetterProps = ChartFormProps & {
  kind: KeyInformationEntry['kind'];
  /** Whether the form begins with the row's values, which the writer must check. */
  isCopied?: boolean;
  children: (entry: KeyInformationEntry, row: QuotedRowView) => ComponentChildren;
};

export function FromLetter({ chart, row: id, kind, isCopied = true, children }: FromLetterProps) {
  const state = useCall('record.getKeyInformation', chart.chartRef);
  return (
    <CallResult state={state}>
      {({ banner, sections, withheld = [] }) => {
        if (banner.gap === 'coming') return <Loading />;
        const { quote, row } =
          sections
            .flatMap(({ lines }) => lines.flatMap(({ table }) => table ?? []))
            .filter(({ records }) => !records.some((one) => withheld.includes(one)))
            .flatMap((table) => table.rows.map((one) => ({ quote: table, row: one })))
            .find((one) => one.row.proposal?.id === id) ?? {};
        if (quote === undefined || row?.proposal?.entry.kind !== kind)
          return <Notice tone="wait" text={t('entry.letter.gone')} />;
        const { entry } = row.proposal;
        // The note has the letter's date but not its title, which can reveal the clinic.
        const origin = quote.date && t('entry.letter.note', { date: formatPhrase({ date: quote.date }) });
        return (
          <>
            <Notice tone="wait" title={formatPhrase(quote.source)}>
              <p>
                <QuotedRow row={row} />
              </p>
              {isCopied && <p>{t('entry.letter.lead')}</p>}
            </Notice>
            {children({ ...entry, note: `${origin} ${entry.note}`.trim() }, row)}
          </>
        );
      }}
    </CallResult>
  );
}
