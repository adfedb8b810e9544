import type { ComponentChildren } from 'preact';
import type { UncheckedReason } from '#client/clinical';
import { Link, Notice, SummaryList } from '../../../design/index.ts';
import type { BrowserImportReport } from '../../../worker/patient/import.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { numberText } from '../../../i18n/format.ts';
import { t } from '../../../i18n/translate.ts';
import { DocumentList } from './document-list.tsx';
import { limitReason, SkippedRowsTable } from './skipped-rows.tsx';

/** Reports what an import stored and what it skipped. */
export function ImportResultNotice({
  report,
  documentCount,
  chartPath,
  children,
}: {
  report: BrowserImportReport;
  /** The number of documents that the preview found. The report lists only the first that were stored. */
  documentCount: number;
  chartPath: string;
  /** Further notices. */
  children: ComponentChildren;
}) {
  return (
    <div class="stack">
      <Notice
        tone={report.failure !== undefined ? 'halt' : report.isDone ? 'good' : 'busy'}
        title={titleOf(report)}
      >
        {report.failure === undefined ? null : <p>{failureText(report.failure)}</p>}
        {report.height === null ? null : <Link to={chartPath}>{t('patient.import.see')}</Link>}
      </Notice>
      {report.urgent === 0 ? null : (
        <Notice tone="halt" text={t('patient.import.urgent', { count: report.urgent })} />
      )}
      {children}
      <SummaryList
        rows={[
          { label: t('patient.import.taken'), value: numberText(report.stored) },
          report.alreadyPresent !== 0 && {
            label: t('patient.import.known'),
            value: numberText(report.alreadyPresent),
          },
          report.withdrawn !== 0 && {
            label: t('patient.import.withdrawn'),
            value: numberText(report.withdrawn),
          },
          { label: t('patient.import.duplicates'), value: numberText(report.duplicates) },
          { label: t('patient.import.rejected'), value: numberText(report.rejected) },
          ...Object.entries(report.unchecked).map(([reason, count]) => ({
            label: t('design.unchecked', {
              reason: formatPhrase({ word: `unchecked.${reason as UncheckedReason}` }),
            }),
            value: numberText(count),
          })),
        ]}
      />
      <DocumentList
        documents={report.documents}
        count={report.isDone && report.failure === undefined ? documentCount : 0}
      />
      <SkippedRowsTable rows={report.skipped.filter((item) => item.code !== 'duplicate')} />
    </div>
  );
}

function titleOf({ isDone, rejected, rejectedByCode, failure, questions }: BrowserImportReport): string {
  if (!isDone) return t('patient.import.paused');
  if (rejected > 0 || questions.length > 0 || failure !== undefined) return t('patient.import.done.partly');
  return t('column-unknown' in rejectedByCode ? 'patient.import.done.columns' : 'patient.import.done');
}

function failureText({ code, line, limit }: NonNullable<BrowserImportReport['failure']>): string {
  if (limit !== undefined) return t('patient.import.too-large', { reason: limitReason(limit) });
  if (code === 'encoding-mixed') return t('error.encoding-mixed.message');
  return line === undefined ? t('patient.import.damaged') : t('patient.import.broke', { line });
}
