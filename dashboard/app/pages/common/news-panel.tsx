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
  Tag,
  Time,
} from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { minuteText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import type { CallState } from '../../state/use-call.ts';
import type { NewsView } from '../../worker/news.ts';
import { call } from '../../worker/rpc/call.ts';
import { CallResult } from './call-result.tsx';
import { patientNameText } from './name-text.ts';

const ITEMS_SHOWN = 6;
const RETRY_MS = 30_000;

type Chart = NewsView['charts'][number];

interface NewsPanelProps {
  state: CallState<NewsView>;
  /** The address under which a chart has its records. */
  baseOf: (patient: string) => string;
  /** Further actions, at the end of the panel. */
  children?: ComponentChildren;
}

/** "Changed since you last looked". Changes stay until the reader marks them, because showing is not reading. */
export function NewsPanel({ state, baseOf, children }: NewsPanelProps) {
  const view = state.kind === 'ready' ? state.value : undefined;
  useEffect(() => {
    if (!view?.charts.some(({ gap }) => gap === 'failed')) return undefined;
    const timer = window.setTimeout(state.reload, RETRY_MS);
    return () => window.clearTimeout(timer);
  }, [view]);
  const markSeen = view?.charts.some(({ gap }) => gap !== 'failed') ? (
    <Button
      kind="secondary"
      onClick={() => void call('news.markSeen', view).then(state.reload, state.reload)}
    >
      {t('news.seen')}
    </Button>
  ) : undefined;
  return (
    <OutdatedResult.Provider value={outdatedOf(state)}>
      <Panel title={t('news.title')} icon="view">
        <div class="stack">
          <CallResult state={state}>
            {({ charts, remaining, sinceMs }) => (
              <>
                {charts.length + remaining === 0 ? <p class="soft">{t('news.none')}</p> : null}
                {charts.map((chart) => (
                  <ChartChanges
                    key={chart.patient}
                    chart={chart}
                    base={chart.grant ? `/doctor/shared/${chart.grant}` : baseOf(chart.patient)}
                  />
                ))}
                {sinceMs === undefined ? null : (
                  <p class="soft small">{t('news.since', { time: minuteText(sinceMs) })}</p>
                )}
              </>
            )}
          </CallResult>
          {markSeen && <p>{markSeen}</p>}
          {children}
        </div>
      </Panel>
    </OutdatedResult.Provider>
  );
}

function ChartChanges({
  chart: { patient, person, items, omitted, gap },
  base,
}: {
  chart: Chart;
  base: string;
}) {
  const chartPath = person ? base : `${base}/records`;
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
      {items.length === 0 ? null : <Items items={items.slice(0, ITEMS_SHOWN)} base={base} />}
      {items.length <= ITEMS_SHOWN ? null : (
        <details>
          <summary>{t('news.earlier', { number: items.length - ITEMS_SHOWN })}</summary>
          <Items items={items.slice(ITEMS_SHOWN)} base={base} />
        </details>
      )}
      {omitted === 0 ? null : <Link to={chartPath}>{t('news.omitted', { number: omitted })}</Link>}
    </div>
  );
}

function Items({ items, base }: { items: Chart['items']; base: string }) {
  return (
    <List>
      {items.map(({ id, kind, action, author, phrase, timeMs, isReplaced }, i) => (
        <ListRow
          key={`${id} ${i}`}
          to={`${base}/records/${id}`}
          title={<Literal>{formatPhrase(phrase[0])}</Literal>}
          time={<Time atMs={timeMs} />}
          detail={
            <>
              {formatPhrase(phrase[1]) === '' ? null : (
                <>
                  <Literal>{formatPhrase(phrase[1])}</Literal>
                  <br />
                </>
              )}
              {t(`news.${kind === 'acknowledgement' ? kind : action}`, {
                what: kind === 'acknowledgement' ? '' : t(`news.${kind}`),
                who: formatPhrase(authorNamePhrase(author)),
              })}
            </>
          }
        >
          {isReplaced ? <Tag tone="busy">{t('news.replaced')}</Tag> : undefined}
        </ListRow>
      ))}
    </List>
  );
}
