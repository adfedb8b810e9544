import { Data, Table } from '../../../design/index.ts';
import { unitName } from '#client/clinical';
import type { RejectFacts } from '#client/clinical';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { words } from '../../../i18n/en/patient.ts';

type RejectKey = Extract<keyof typeof words, `patient.import.reject.${string}`>;

function reasonText(code: string, { unit = '', choices = [] }: RejectFacts): string {
  const key = `patient.import.reject.${code}`;
  if (!Object.hasOwn(words, key)) return code;
  return t(key as RejectKey, { unit: unitName(unit), choices: listText(choices.map(unitName)) });
}

interface LeftOutRow {
  readonly line: number;
  readonly code: string;
  readonly about?: RejectFacts;
  readonly part?: string;
}

/** Lines that are not taken, each with its reason; columns that are not read are one sentence. */
export function LeftOutTable({ rows }: { rows: readonly LeftOutRow[] }) {
  const isUnread = ({ code, about }: LeftOutRow): boolean =>
    code === 'column-unknown' && about?.column !== undefined;
  const unread = rows.filter(isUnread).map(({ about }) => about?.column ?? '');
  return (
    <div class="stack">
      <Reasons rows={rows.filter((row) => !isUnread(row))} />
      {unread.length === 0 ? null : (
        <p>
          {t('patient.import.unread')} <Data>{listText(unread)}</Data>
        </p>
      )}
    </div>
  );
}

function Reasons({ rows }: { rows: readonly LeftOutRow[] }) {
  if (rows.length === 0) return null;
  return (
    <Table
      caption={t('patient.import.rejects')}
      rows={rows.map((row, i) => ({ ...row, i }))}
      keyOf={({ i }) => String(i)}
      columns={[
        {
          id: 'line',
          label: t('patient.import.place'),
          isHead: true,
          cell: ({ line, about, part }) =>
            about?.column === undefined ? (
              t('patient.import.line', { line })
            ) : (
              <Data>{part ?? about.column}</Data>
            ),
        },
        {
          id: 'reason',
          label: t('patient.import.reason'),
          cell: ({ code, about = {} }) =>
            `${reasonText(code, about)}${about.count === undefined ? '' : ` (${about.count})`}`,
        },
      ]}
    />
  );
}
