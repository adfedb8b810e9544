import { Literal, Table } from '../../../design/index.ts';
import { unitName, type ImportLimit, type RejectDetails } from '#client/clinical';
import { fileSizeText, numberText } from '../../../i18n/format.ts';
import { listText } from '../../../i18n/locale.ts';
import { hasTranslation, t } from '../../../i18n/translate.ts';
import type { TranslationKey } from '../../../i18n/catalogue-en.ts';

type RejectKey = Extract<TranslationKey, `patient.import.reject.${string}`>;

/** Describes the exceeded limit. The text is shown after a file name or line number. */
export function limitReason({ kind, max }: ImportLimit): string {
  const isBytes = kind === 'bytes' || kind === 'unpackedBytes';
  return t(`patient.import.limit.${kind}`, { max: isBytes ? fileSizeText(max) : numberText(max) });
}

function reasonText(code: string, { unit = '', qualifier = '', choices = [], limit }: RejectDetails): string {
  if (limit !== undefined) return limitReason(limit);
  const key = `patient.import.reject.${code}`;
  if (!hasTranslation(key)) return code;
  return t(key as string as RejectKey, {
    unit: unitName(unit),
    qualifier,
    choices: listText(choices.map(unitName)),
  });
}

interface SkippedRow {
  readonly line: number;
  readonly code: string;
  readonly about?: RejectDetails;
  readonly part?: string;
}

/** The skipped lines with their reasons. Unread columns are summarised in one sentence. */
export function SkippedRowsTable({ rows }: { rows: readonly SkippedRow[] }) {
  const isUnread = ({ code, about }: SkippedRow): boolean =>
    code === 'column-unknown' && about?.column !== undefined;
  const unread = rows.filter(isUnread).map(({ about }) => about?.column ?? '');
  return (
    <div class="stack">
      <Reasons rows={rows.filter((row) => !isUnread(row) && row.code !== 'document-alone')} />
      {rows.some(({ code }) => code === 'document-alone') && <p>{t('patient.import.letter')}</p>}
      {unread.length === 0 ? null : (
        <p>
          {t('patient.import.unread')} <Literal>{listText(unread)}</Literal>
        </p>
      )}
    </div>
  );
}

/** The file, line and column. A remark on a whole file, a heading or several values has no line. */
function placeText({ line, part, about: { column, count = 1 } = {} }: SkippedRow): string {
  const hasLine = column === undefined || (line > 1 && count === 1);
  return listText(
    [part ?? '', hasLine ? t('patient.import.line', { line }) : '', column ?? ''].filter(Boolean),
  );
}

function Reasons({ rows }: { rows: readonly SkippedRow[] }) {
  if (rows.length === 0) return null;
  return (
    <Table
      caption={t('patient.import.rejects')}
      rows={rows.map((row, i) => ({ ...row, i }))}
      keyOf={({ i }) => String(i)}
      columns={[
        {
          label: t('patient.import.place'),
          isHead: true,
          cell: (row) => <Literal>{placeText(row)}</Literal>,
        },
        {
          label: t('patient.import.reason'),
          cell: ({ code, about = {} }) =>
            `${reasonText(code, about)}${about.count === undefined ? '' : ` (${about.count})`}`,
        },
      ]}
    />
  );
}
