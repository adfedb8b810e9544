import './news-panel.css';
import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { authorNamePhrase } from '#client/clinical';
import {
  Button,
  Link,
  List,
  ListRow,
  Literal,
  outdatedOf,
  OutdatedResult,
  Panel,
  Time,
} from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import type { CallState } from '../../state/use-call.ts';
import type { NewsRow, NewsView } from '../../worker/news.ts';
import { call } from '../../worker/rpc/call.ts';
import { MedicineDose, MedicineName } from '../record/medicine-line.tsx';
import { CallResult } from './call-result.tsx';
import { patientNameText } from './name-text.ts';
import { arrangeNews, isChangedMedicine } from './news-order.ts';
import { isFirstWords } from './note-title.ts';
import { withOwnUnit } from '../record/measurements/other-units.ts';

const RETRY_MS = 30_000;

type Chart = NewsView['charts'][number];

interface NewsPanelProps {
  state: CallState<NewsView>;
  /** The address under which a chart has its records. */
  baseOf: (patient: string) => string;
  /** The ward's name, for a guardian's own home page. */
  name?: string;
  /** Leaves out what `ChangedMedicines` shows higher up on the page. */
  areMedicinesAbove?: boolean;
  /** Further actions, at the end of the panel. */
  children?: ComponentChildren;
}

/** "Changed since you last looked". Changes stay until the reader marks them, because showing is not reading. */
export function NewsPanel({ state, baseOf, name, areMedicinesAbove = false, children }: NewsPanelProps) {
  const view = state.kind === 'ready' ? state.value : undefined;
  useEffect(() => {
    if (!view?.charts.some(({ gap }) => gap === 'failed')) return undefined;
    const timer = window.setTimeout(state.reload, RETRY_MS);
    return () => window.clearTimeout(timer);
  }, [view]);
  const isRest = areMedicinesAbove && view !== undefined && medicinesIn(view).length > 0;
  if (isRest && hasOnlyMedicines(view)) return null;
  const title = t(isRest ? 'news.others' : 'news.title');
  const markSeen = view?.charts.some(({ gap }) => gap !== 'failed') ? (
    <MarkSeen view={view} onDone={state.reload} />
  ) : undefined;
  return (
    <OutdatedResult.Provider value={outdatedOf(state)}>
      <Panel title={name === undefined ? title : t('ward.titled', { name, title })} icon="view">
        <div class="stack">
          <CallResult state={state}>
            {({ charts, remaining, sinceMs }) => (
              <>
                {charts.length + remaining === 0 ? (
                  <p class="soft">
                    {sinceMs === undefined
                      ? t('news.none')
                      : t('news.none.since', { date: dateText(sinceMs) })}
                  </p>
                ) : null}
                {charts.map((chart) => (
                  <ChartChanges
                    key={chart.patient}
                    chart={
                      isRest
                        ? { ...chart, items: chart.items.filter((item) => !isChangedMedicine(item)) }
                        : chart
                    }
                    base={chart.grant ? `/doctor/shared/${chart.grant}` : baseOf(chart.patient)}
                  />
                ))}
              </>
            )}
          </CallResult>
          {markSeen || children ? (
            <div class="actions">
              {markSeen}
              {children}
            </div>
          ) : null}
        </div>
      </Panel>
    </OutdatedResult.Provider>
  );
}

/** The medicines that clinicians have changed, in one line each. A patient's home page has them above her readings. */
export function ChangedMedicines({ state, base }: { state: CallState<NewsView>; base: string }) {
  if (state.kind !== 'ready') return null;
  const items = medicinesIn(state.value);
  return items.length === 0 ? null : (
    <OutdatedResult.Provider value={outdatedOf(state)}>
      <div class="news-medicines">
        <Panel
          title={t('news.medicines')}
          icon="medication"
          actions={
            hasOnlyMedicines(state.value) ? <MarkSeen view={state.value} onDone={state.reload} /> : null
          }
        >
          <List>
            {items.map(({ id, medicine, phrase, author, timeMs, dated }, i) => (
              <ListRow
                key={`${id} ${i}`}
                to={`${base}/records/${id}`}
                title={
                  <>
                    <Literal>{formatPhrase(medicine?.head ?? phrase[0])}</Literal>
                    {medicine?.isTaken && medicine.dose !== '' ? (
                      <>
                        : <Literal>{formatPhrase(medicine.dose)}</Literal>
                      </>
                    ) : null}{' '}
                    <span class="medicine-warning">{formatPhrase(medicine?.warning ?? '')}</span>{' '}
                    <span class="list-detail">
                      {formatPhrase(authorNamePhrase(author))} · <NewsTime timeMs={timeMs} dated={dated} />
                    </span>
                  </>
                }
              />
            ))}
          </List>
        </Panel>
      </div>
    </OutdatedResult.Provider>
  );
}

const medicinesIn = ({ charts }: NewsView): NewsRow[] =>
  charts.flatMap(({ items }) => items.filter(isChangedMedicine));

/** "Mark as seen" marks everything, so it stands with the medicines only if there is nothing else to read. */
const hasOnlyMedicines = ({ charts }: NewsView): boolean =>
  charts.every(
    ({ items, omitted, gap }) => items.every(isChangedMedicine) && omitted === 0 && gap === undefined,
  );

const MarkSeen = ({ view, onDone }: { view: NewsView; onDone: () => void }) => (
  <Button kind="secondary" onClick={() => void call('news.markSeen', view).then(onDone, onDone)}>
    {t('news.seen')}
  </Button>
);

function ChartChanges({
  chart: { patient, person, items, omitted, gap },
  base,
}: {
  chart: Chart;
  base: string;
}) {
  const chartPath = person ? base : `${base}/records`;
  const { instructions, others, folded } = arrangeNews(items, person === undefined);
  return (
    <div>
      {person === undefined ? null : (
        <h3>
          <Link to={chartPath}>
            <Literal>{patientNameText(person, patient)}</Literal>
          </Link>
        </h3>
      )}
      {gap === undefined ? null : <p class="soft">{t(`news.${gap}`)}</p>}
      {instructions.length === 0 ? null : (
        <div class="news-instructions">
          <Items items={instructions} base={base} />
        </div>
      )}
      <Items items={others} base={base} />
      {folded.length === 0 ? null : (
        <details>
          <summary>{t('news.earlier', { number: folded.length })}</summary>
          <Items items={folded} base={base} />
        </details>
      )}
      {omitted === 0 ? null : <Link to={chartPath}>{t('news.omitted', { number: omitted })}</Link>}
    </div>
  );
}

function Items({ items, base }: { items: readonly NewsRow[]; base: string }) {
  return items.length === 0 ? null : (
    <List>
      {items.map((item, i) => (
        <Item key={`${item.id} ${i}`} item={item} base={base} />
      ))}
    </List>
  );
}

/** When it was stored, and its own date if it is a copy of an earlier entry. */
function NewsTime({ timeMs, dated }: Pick<NewsRow, 'timeMs' | 'dated'>) {
  return (
    <>
      <Time atMs={timeMs} />
      {dated === undefined ? null : ` · ${t('news.dated', { date: formatPhrase({ date: dated }) })}`}
    </>
  );
}

function Item({ item, base }: { item: NewsRow; base: string }) {
  const { id, kind, action, author, phrase, medicine, timeMs } = item;
  // A proposed correction is not in force until a clinician accepts it.
  const isTaken = medicine?.isTaken === true && action !== 'proposed';
  const name = formatPhrase(medicine?.head ?? phrase[0]);
  const isUntitled = kind === 'note' && isFirstWords(name, formatPhrase(phrase[1]));
  const title = isUntitled ? t('news.note') : <Literal>{name}</Literal>;
  const isCut = kind === 'note' && typeof phrase[1] === 'string' && phrase[1].endsWith('…');
  return (
    <ListRow
      to={`${base}/records/${id}`}
      title={
        medicine ? (
          <MedicineName line={medicine} isTaken={isTaken}>
            {title}
          </MedicineName>
        ) : (
          title
        )
      }
      detail={
        <>
          {medicine ? (
            <MedicineDose line={medicine} isTaken={isTaken} />
          ) : (
            <span class="news-text">
              <Literal>{formatPhrase(withOwnUnit(phrase[1], item.reading))}</Literal>
            </span>
          )}
          {isCut ? <span class="news-more">{t('news.whole')}</span> : null}{' '}
          {t(`news.${kind === 'acknowledgement' ? kind : action}`, {
            what: kind === 'acknowledgement' ? '' : t(`news.${kind}`),
            who: formatPhrase(authorNamePhrase(author)),
          })}
          {' · '}
          <NewsTime timeMs={timeMs} dated={item.dated} />
        </>
      }
    />
  );
}
