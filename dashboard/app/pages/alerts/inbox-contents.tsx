/** An open row of the inbox. Its buttons file only what it shows. */
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Link, List, ListRow, Literal, Notice, Tag } from '../../design/index.ts';
import { Sparkline } from '../../design/plot/sparkline.tsx';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { isStaff } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import type { ReviewInput } from '../../worker/alerts/results-to-review.ts';
import type { ChartWork } from '../../worker/alerts/worklist.ts';
import { CallResult } from '../common/call-result.tsx';
import { ResourceTitle } from '../record/resource-row.tsx';
import { resourceTitleText } from '../record/resource-text.ts';
import { AcknowledgeButton, type AcknowledgeButtonProps } from './acknowledge-button.tsx';
import { alertValueText } from './alert-value.tsx';
import { EpisodeLines } from './episode-lines.tsx';
import { entryPath, Letter, Report } from './inbox-entries.tsx';

export interface OpenRowProps {
  chart: ChartWork;
  name: string;
  review: NonNullable<ChartWork['review']>;
  onFiled: (records: readonly string[]) => void;
  /** Whether the row has just been opened. It is true only once. */
  takeFocus: () => boolean;
}

const inputOf = ({
  chart: { patient },
  review: { records, grants, sinceMs },
}: OpenRowProps): ReviewInput => ({
  patient,
  records,
  grants,
  sinceMs,
});

export function OpenResults(row: OpenRowProps) {
  const { patient } = row.chart;
  const state = useCall('doctor.openResultsToReview', inputOf(row));
  return (
    <CallResult state={state}>
      {({ results, settled, unreadable = [], left }) => {
        const reports = [...Map.groupBy(results, ({ id, report }) => report?.id ?? id)];
        const records = [
          ...results.map(({ id }) => id),
          ...settled.flatMap((one) => one.records),
          ...unreadable,
        ];
        return (
          <Filing row={row} records={records}>
            <div>
              {reports.map(([id, same]) => (
                <Report key={id} patient={patient} results={same}>
                  {(title) =>
                    same.length < records.length && (
                      <FileButton
                        row={row}
                        records={same.map((one) => one.id)}
                        kind="quiet"
                        text={t('urgent.review.only')}
                        about={`${row.name}, ${title}`}
                        hasComment={false}
                      />
                    )
                  }
                </Report>
              ))}
            </div>
            {settled.length > 0 && (
              <List>
                {settled.map((alert) => (
                  <ListRow
                    key={alert.id + alertValueText(alert)}
                    title={<Literal>{alertValueText(alert)}</Literal>}
                    to={entryPath(patient, alert)}
                    detail={
                      <>
                        <Sparkline course={alert.episodes[0]?.course} />
                        <EpisodeLines episodes={alert.episodes} />
                      </>
                    }
                  >
                    <Tag>{t('urgent.review.brief')}</Tag>
                  </ListRow>
                ))}
              </List>
            )}
            {unreadable.length > 0 && (
              <Notice tone="wait" text={t('design.gap.unreadable', { count: unreadable.length })} />
            )}
            {left > 0 && <p class="soft">{t('urgent.review.left', { left })}</p>}
            {records.length + left === 0 && <p class="soft">{t('urgent.review.gone')}</p>}
          </Filing>
        );
      }}
    </CallResult>
  );
}

export function OpenLetter(row: OpenRowProps) {
  const { patient } = row.chart;
  const state = useCall('doctor.openLetterToReview', inputOf(row));
  return (
    <CallResult state={state}>
      {({ letter, unreadable, own, left }) => {
        const id = letter?.id ?? unreadable;
        const about = letter ? `${row.name}, ${resourceTitleText(letter.read)}` : row.name;
        return (
          <Filing row={row} records={id === undefined ? [] : [id]} about={about}>
            {own.length > 0 && (
              <details>
                <summary>{t('urgent.letters.own', { count: own.length })}</summary>
                <List>
                  {own.map((one) => (
                    <ListRow
                      key={one.id}
                      title={<ResourceTitle read={one.read} />}
                      to={entryPath(patient, one)}
                      time={formatPhrase(one.read.time)}
                    />
                  ))}
                </List>
                <FileButton
                  row={row}
                  records={own.map((one) => one.id)}
                  text={t('urgent.letters.own.done')}
                />
              </details>
            )}
            {letter && <Letter patient={patient} letter={letter} />}
            {unreadable && <Notice tone="wait" text={t('design.gap.unreadable', { count: 1 })} />}
            {id === undefined ? (
              <p class="soft">{t(left > 0 ? 'urgent.letters.unavailable' : 'urgent.letters.gone')}</p>
            ) : (
              left > 0 && <p class="soft">{t('urgent.letters.more', { left })}</p>
            )}
          </Filing>
        );
      }}
    </CallResult>
  );
}

type FileButtonProps = { row: OpenRowProps } & Pick<
  AcknowledgeButtonProps,
  'records' | 'text' | 'kind' | 'hasComment'
>;

const FileButton = ({
  row,
  about = row.name,
  ...button
}: FileButtonProps & { about?: string | undefined }) => (
  <AcknowledgeButton
    {...button}
    chart={row.chart}
    about={about}
    subject={{ kind: 'results', when: row.review.newestMs }}
    onDone={() => row.onFiled(button.records)}
  />
);

/** A row ignores the key and clicks for this long, because they were meant for the row before it. */
const NEW_MS = 600;

/** The letter on the key that files. Its place on the keyboard counts too, for layouts in other scripts. */
const FILING_KEY = 'F';

const isFilingKey = ({ key, code, repeat, ctrlKey, metaKey, altKey }: KeyboardEvent): boolean =>
  (/^[a-z]$/i.test(key) ? key.toUpperCase() === FILING_KEY : code === `Key${FILING_KEY}`) &&
  !(repeat || ctrlKey || metaKey || altKey);

/** A row's contents, and the button that files them. The key works only while the focus is inside. */
function Filing(props: {
  row: OpenRowProps;
  records: string[];
  about?: string;
  children: ComponentChildren;
}) {
  const { row, records, about, children } = props;
  const { chart, name } = row;
  const box = useRef<HTMLDivElement>(null);
  const actions = useRef<HTMLDivElement>(null);
  const [isNew, setNew] = useState(row.takeFocus);
  useEffect(() => {
    const timer = window.setTimeout(() => setNew(false), NEW_MS);
    return () => window.clearTimeout(timer);
  }, []);
  useLayoutEffect(() => {
    if (!isNew) return;
    box.current?.focus({ preventScroll: true });
    // As much of the row as fits, but always from the patient's name on.
    const item = box.current?.closest('li');
    for (const part of [item, item?.previousElementSibling]) part?.scrollIntoView({ block: 'nearest' });
  }, []);
  const onKeyDown = (event: KeyboardEvent): void => {
    const button = actions.current?.querySelector('button');
    if (!button || isNew || !isFilingKey(event)) return;
    event.preventDefault();
    // Nothing is filed unseen, so the key pages through a long row first.
    if (button.getBoundingClientRect().top > window.innerHeight)
      window.scrollBy(0, 0.75 * window.innerHeight);
    else button.click();
  };
  return (
    <div
      class={isNew ? 'review-results stack is-new' : 'review-results stack'}
      role="group"
      aria-label={name}
      tabIndex={-1}
      ref={box}
      onKeyDown={onKeyDown}
    >
      {children}
      {records.length > 0 && (
        <div class="actions" ref={actions}>
          <FileButton {...{ row, records, about }} kind="primary" text={t('urgent.review.done')} />
          {chart.grant === null && !isStaff() && (
            <Link kind="secondary" icon="message" to={`/doctor/patients/${chart.patient}?form=message`}>
              {t('record.message')}
            </Link>
          )}
          {!chart.isReadOnly && (
            <span class="filing-key soft small">{t('urgent.review.key', { key: FILING_KEY })}</span>
          )}
        </div>
      )}
    </div>
  );
}
