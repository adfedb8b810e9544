import './list.css';
import './record.css';
import type { ComponentChildren } from 'preact';
import { Literal } from '../../design/index.ts';
import type { RecordListRow } from '../../worker/record/record-list.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { partialDateText } from '../../i18n/format.ts';
import { categoryName, measurementName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { ResourceRow, ResourceTags } from './resource-row.tsx';

/** Lines by their days; `children` come behind the oldest of them. */
export function RecordsByDay(props: {
  lines: readonly RecordListRow[];
  base: string;
  children?: ComponentChildren;
}) {
  const { lines, base, children } = props;
  // A file lies beside the document that names it.
  const listed = lines.filter(({ read }) => read?.type !== 'Binary');
  const days = [...Map.groupBy(listed, ({ read }) => dayOf(read))];
  const undated = days.find(([day]) => day === '')?.[1] ?? [];
  return (
    <section class="panel" aria-label={t('record.list.list')}>
      {groupIntoRuns(days.filter(([day]) => day !== '')).map(({ first, last, lines: some }) => {
        const title = listText([...new Set([first, last])].map(partialDateText), ' – ');
        return <Group key={last} title={<Literal>{title}</Literal>} lines={some} base={base} />;
      })}
      {children}
      {undated.length === 0 ? null : <Group title={t('record.list.undated')} lines={undated} base={base} />}
    </section>
  );
}

/** As it was written, in the zone of the place of care: nothing moves to another day. */
const dayOf = (read: ResourceDisplayView | null): string => read?.written.slice(0, 10) ?? '';

interface RowRun {
  first: string;
  last: string;
  lines: RecordListRow[];
}

const isMeasured = (lines: readonly RecordListRow[]): boolean => lines.every(({ row }) => row !== null);

/** Days that have nothing but what devices measured stand together. @param days the newest first */
function groupIntoRuns(days: readonly [string, RecordListRow[]][]): RowRun[] {
  const stretches: RowRun[] = [];
  for (const [day, lines] of days) {
    const later = stretches.at(-1);
    if (later !== undefined && isMeasured(later.lines) && isMeasured(lines))
      Object.assign(later, { first: day, lines: [...later.lines, ...lines] });
    else stretches.push({ first: day, last: day, lines });
  }
  return stretches;
}

/** What a device measured in a day is one line: the numbers are on the page of the sign. */
function Group(props: { title: ComponentChildren; lines: readonly RecordListRow[]; base: string }) {
  const { title, lines, base } = props;
  const rows = lines.flatMap(({ row }) => row ?? []);
  const codes = [...new Set(rows.map(({ code }) => code))];
  const readings = rows.reduce((sum, row) => sum + row.readings, 0);
  return (
    <div>
      <h2 class="day">{title}</h2>
      <ul class="lines">
        {lines
          .filter(({ row }) => row === null)
          .map((line) => (
            <Line key={line.id} line={line} base={base} />
          ))}
        {codes.length === 0 ? null : (
          <li>
            <span class="line-title">{t('record.list.measured')}</span>
            <span class="line-end">{t('record.samples', { count: readings })}</span>
            <span class="line-facts">
              {codes.map((code) => (
                <a key={code} href={`${base}/series/${code === '85354-9' ? '8480-6' : code}`}>
                  {measurementName(code)}
                </a>
              ))}
            </span>
          </li>
        )}
      </ul>
    </div>
  );
}

/** The laboratory or doctor that it names; else who put it into the record. */
function sourceText({ read, isOwn, isByPatient, writerName }: RecordListRow): string {
  const name = formatPhrase(read?.by ?? '') || (isOwn ? '' : writerName);
  if (name !== '') return t('record.list.by', { name });
  if (isOwn) return t('record.list.by.me');
  return isByPatient ? t('record.list.by.patient') : '';
}

function Line({ line, base }: { line: RecordListRow; base: string }) {
  const { id, read, category } = line;
  const href = `${base}/records/${id}`;
  const source = sourceText(line);
  return (
    <li>
      {read === null ? (
        <a class="line-title" href={href}>
          {t('clinical.untitled')}
        </a>
      ) : (
        <ResourceRow read={read} href={href} />
      )}
      <span class="line-facts">
        <span>{categoryName(category)}</span>
        {source === '' ? null : <span>{source}</span>}
        {read === null ? null : <ResourceTags read={read} />}
      </span>
    </li>
  );
}
