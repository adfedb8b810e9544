/** A report or a letter in the inbox, in full. */
import type { ComponentChildren } from 'preact';
import { Literal, Notice, ResultFlags, Tag } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { chartPath } from '../../state/worklist.ts';
import type { ResultLine, WaitingEntry, WaitingResult } from '../../worker/alerts/results-to-review.ts';
import type { ResourceDisplayView } from '../../worker/record/resource-view.ts';
import { Contents } from '../record/contents.tsx';
import { referenceRangeRow } from '../record/measurements/reference-range.ts';
import { ResourceTags, ResourceTitle, TaggedValue } from '../record/resource-row.tsx';
import { resourceTitleText, resourceValueText } from '../record/resource-text.ts';
import { TextLines } from '../record/text-lines.tsx';

/** A longer value is words, which need the whole width. */
const VALUE_LENGTH_MAX = 60;

export const entryPath = (patient: string, { id, grant }: Pick<WaitingEntry, 'id' | 'grant'>): string =>
  `${chartPath({ patient, grant })}/records/${id}`;

interface ReportProps {
  patient: string;
  results: readonly WaitingResult[];
  /** The report's own button, given its title. */
  children: (title: string) => ComponentChildren;
}

/** The results of one report with its conclusion and files, or a result that has no report. */
export function Report({ patient, results, children }: ReportProps) {
  const [first] = results;
  if (first === undefined) return null;
  const report = results.find((one) => one.report)?.report;
  const own = report ? results.find(({ id }) => id === report.id) : first;
  const head = own ?? { ...first, ...report, isCorrected: false };
  const lines: (ResultLine & Partial<WaitingEntry>)[] = [
    ...results.filter((one) => one !== own),
    ...(report?.others ?? []),
  ];
  return (
    <div class="report">
      <Heading patient={patient} entry={head}>
        {children(resourceTitleText(head.read))}
      </Heading>
      {lines
        .toSorted((a, b) => a.position - b.position)
        .map(({ id, read, range, isCorrected }, i) => (
          <Line
            key={id ?? i}
            {...{ read, range }}
            name={
              id === undefined ? (
                <span>
                  <ResourceTitle read={read} />
                </span>
              ) : (
                <a href={entryPath(patient, { id, grant: first.grant })}>
                  <ResourceTitle read={read} />
                </a>
              )
            }
          >
            {isCorrected && <Tag>{t('urgent.replaced')}</Tag>}
            {id === undefined && <span class="soft small">{t('urgent.review.other')}</span>}
          </Line>
        ))}
      {head.read.type === 'Observation' ? <Line {...head} name={null} /> : <Findings read={head.read} />}
      {results.map((one) => (
        <Files key={one.id} patient={patient} entry={one} />
      ))}
    </div>
  );
}

export function Letter({ patient, letter }: { patient: string; letter: WaitingEntry }) {
  return (
    <div class="report stack">
      <Heading patient={patient} entry={letter} />
      <Findings read={letter.read} />
      <Files patient={patient} entry={letter} />
    </div>
  );
}

function Heading(props: { patient: string; entry: WaitingEntry; children?: ComponentChildren }) {
  const { patient, entry, children } = props;
  const { read, isCorrected } = entry;
  return (
    <div class="report-head">
      <h3>
        <a href={entryPath(patient, entry)}>
          <ResourceTitle read={read} />
        </a>
      </h3>
      {[read.time, read.by].map((fact, i) => (
        <span key={i} class="soft small">
          <Literal>{formatPhrase(fact)}</Literal>
        </span>
      ))}
      {isCorrected && <Tag>{t('urgent.replaced')}</Tag>}
      {read.mayBeOtherPatient && <Tag tone="wait">{formatPhrase({ word: 'other-patient' })}</Tag>}
      {children}
    </div>
  );
}

function Line(
  props: Omit<ResultLine, 'position'> & { name: ComponentChildren; children?: ComponentChildren },
) {
  const { read, name, children } = props;
  const value = resourceValueText(read);
  const range = referenceRangeRow(props);
  const isText = name === null || value.length > VALUE_LENGTH_MAX || value.includes('\n');
  return (
    <div class={isText ? 'report-line is-text' : 'report-line'}>
      {name}
      <span>
        <TaggedValue read={read} isExcerpt={false} /> {children}
      </span>
      {range && (
        <span class="soft small">
          <span class={isText ? undefined : 'hidden'}>{range.label}: </span>
          <Literal>{range.text}</Literal>
        </span>
      )}
    </div>
  );
}

/** The results that a report holds itself, and then its conclusion. */
function Findings({ read }: { read: ResourceDisplayView }) {
  const text = formatPhrase(read.value);
  return (
    <>
      {read.parts.map(({ name, value, flags }, i) => (
        <div key={i} class="report-line">
          <span>{formatPhrase(name)}</span>
          <span>
            <Literal>{formatPhrase(value)}</Literal> <ResultFlags flags={flags} />
          </span>
        </div>
      ))}
      {text !== '' && (
        <div class="report-words">
          <TextLines text={text} />
        </div>
      )}
      {read.struck !== null && <ResourceTags read={read} />}
    </>
  );
}

function Files({ patient, entry }: { patient: string; entry: WaitingEntry }) {
  const { id, grant, read, contents, lacksFile } = entry;
  return (
    <>
      {contents && (
        <Contents record={{ id, read, ...contents }} chartRef={{ patient, ...(grant && { grant }) }} />
      )}
      {lacksFile && <Notice tone="wait" text={t('urgent.review.no-file')} />}
    </>
  );
}
