import './restart-report.css';
import { useState } from 'preact/hooks';
import { Button, ErrorMessage, Literal, Notice, Table, Time } from '../design/index.ts';
import { categoryName } from '../i18n/clinical-names.ts';
import { timeText } from '../i18n/format.ts';
import { t } from '../i18n/translate.ts';
import { transactionKindText } from '../pages/common/transaction-kind-text.ts';
import { useAction } from '../state/use-action.ts';
import type { OutputOf } from '../worker/calls.ts';

const ROWS_SHOWN = 5;

export type Report = NonNullable<OutputOf<'restart.getReport'>>;

/** Lists the changes that a restart of the network has undone. */
export function RestartReport({
  report,
  onChange,
}: {
  report: Report;
  onChange: (next: Report | null) => void;
}) {
  const [dismissal, scan] = [useAction('restart.dismiss'), useAction('restart.getReport')];
  const [isScanned, setScanned] = useState(false);
  const { term, restarts, lostRecords, toRedo, repeated, isTruncated } = report;
  const dismiss = async (): Promise<void> => {
    if ((await dismissal.run({ term })) === true) onChange(null);
  };
  const scanAll = async (): Promise<void> => {
    const scanned = await scan.run({ all: true });
    if (!scanned) return;
    onChange({ ...report, lostRecords: scanned.lostRecords });
    setScanned(true);
  };
  const changeRows = (changes: Report['toRedo']): Row[] =>
    changes.map((change) => ({ ...change, what: transactionKindText(change.kind) }));
  return (
    <section class="restart-notice no-print" aria-label={t('restart.title')}>
      <Notice tone={lostRecords.length + toRedo.length > 0 ? 'halt' : 'wait'} title={t('restart.title')}>
        {restarts.map(({ sinceMs, timeMs }) => (
          <p key={timeMs}>{t('restart.span', { from: timeText(sinceMs), to: timeText(timeMs) })}</p>
        ))}
        <Rows
          caption={t('restart.records')}
          rows={lostRecords.map((one) => ({ ...one, what: recordKind(one) }))}
        />
        <Rows caption={t('restart.redo')} rows={changeRows(toRedo)} />
        <Rows caption={t('restart.repeated')} rows={changeRows(repeated)} />
        {toRedo.some(({ kind }) => kind === 'card.set') ? <p>{t('restart.card')}</p> : null}
        {isTruncated ? <p>{t('restart.truncated')}</p> : null}
        <p>{t('restart.elsewhere')}</p>
        {isScanned ? (
          <p role="status">{t(lostRecords.length > 0 ? 'restart.scanned' : 'restart.scanned.none')}</p>
        ) : null}
        <ErrorMessage error={dismissal.error ?? scan.error} />
        <div class="actions">
          <Button kind="secondary" isBusy={scan.isRunning} onClick={() => void scanAll()}>
            {t('restart.scan')}
          </Button>
          <Button kind="secondary" isBusy={dismissal.isRunning} onClick={() => void dismiss()}>
            {t('restart.dismiss')}
          </Button>
        </div>
      </Notice>
    </section>
  );
}

function recordKind({ category, isFilePart }: Report['lostRecords'][number]): string {
  if (isFilePart) return t('restart.file-part');
  return category === undefined ? t('restart.record') : categoryName(category);
}

interface Row {
  what: string;
  title?: string;
  names: string[];
  savedAtMs: number;
}

function Rows({ caption, rows }: { caption: string; rows: readonly Row[] }) {
  if (rows.length === 0) return null;
  const what = ({ what: kind, title }: Row) => (title === undefined ? kind : <Literal>{title}</Literal>);
  const who = ({ names }: Row) => <Literal>{names.join(' · ')}</Literal>;
  return (
    <Table
      caption={caption}
      rows={rows.map((row, key) => ({ ...row, key }))}
      keyOf={({ key }) => String(key)}
      pageSize={ROWS_SHOWN}
      columns={[
        { label: t('restart.what'), cell: what, isHead: true },
        ...(rows.some(({ names }) => names.length > 0) ? [{ label: t('restart.who'), cell: who }] : []),
        { label: t('restart.when'), cell: ({ savedAtMs }) => <Time atMs={savedAtMs} /> },
      ]}
    />
  );
}
