import './plot.css';
import { DAY_MS } from '#base';
import { Fragment, type ComponentType } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { dateText, minuteText, whenText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { Button } from '../button.tsx';
import { Literal } from '../literal.tsx';
import { Loading } from '../loading.tsx';
import { minMax } from './min-max.ts';
import { plotResolution, zoomSeries } from './plot-bands.ts';
import type { PlotCanvasProps } from './plot-canvas.tsx';
import {
  LEVEL_URGENT,
  measuredText,
  nearestValue,
  plotTime,
  rangeText,
  sharedSpan,
  type PlotEvent,
  type PlotLine,
  type PlotSeries,
  type Span,
} from './plot-series.ts';
import { EntryLink, PlotTable, PlotValue } from './plot-table.tsx';

type Canvas = ComponentType<PlotCanvasProps>;

/** Plot heights in pixels when one or two plots are shown. Three or more use `HEIGHT_MIN`. */
const HEIGHTS = [240, 150];
const HEIGHT_MIN = 88;
/** A shorter period is stated with its times of day. */
const DATED_SPAN_MS_MIN = 3 * DAY_MS;

interface PlotProps {
  series: readonly PlotSeries[];
  /** Oldest first. Those outside the time axis are left out. */
  events?: readonly PlotEvent[];
  /** The time of the value that is named while the pointer is elsewhere; by default the newest. */
  focusMs?: number | undefined;
  onFollow?: (link: string) => void;
}

/**
 * Plots quantities on a shared time axis, with an alternative table view. Dragging across one plot zooms all
 * of them.
 */
export function Plot({ series, events = [], focusMs, onFollow }: PlotProps) {
  const [isTable, setTable] = useState(false);
  const [drawing, setDrawing] = useState<{ Canvas: Canvas } | 'failed'>();
  const [zoom, setZoom] = useState<Span>();
  useEffect(() => {
    import('./plot-canvas.tsx')
      .then(({ PlotCanvas }) => setDrawing({ Canvas: PlotCanvas }))
      .catch(() => setDrawing('failed'));
  }, []);
  // A live refresh brings the same quantities again, and keeps the zoom.
  const quantities = series.map(({ label, unit }) => label + unit).join();
  useEffect(() => setZoom(undefined), [quantities]);
  const spanMs = useMemo(() => zoom ?? sharedSpan(series), [series, zoom]);
  // Give each line its own plot. In a shared plot, a diastolic pressure of 125 would fall within the systolic
  // reference range.
  const rows = useMemo(
    () =>
      series
        .map((one) => (zoom === undefined ? one : zoomSeries(one, zoom)))
        .flatMap((one) =>
          one.lines.map((line, i) => ({
            one: { ...one, lines: [line] },
            line,
            isLast: i === one.lines.length - 1,
          })),
        ),
    [series, zoom],
  );
  const height = HEIGHTS[rows.length - 1] ?? HEIGHT_MIN;
  const [fromMs, toMs] = isTable ? sharedSpan(series) : spanMs;
  const marked = events.filter(({ timeMs }) => timeMs >= fromMs && timeMs <= toMs);
  const endText =
    toMs - fromMs < DATED_SPAN_MS_MIN && series.every(({ dates }) => !dates.some(Boolean))
      ? minuteText
      : dateText;
  return (
    <div class="plot">
      <div class="plot-bar">
        <span class="plot-period">
          {t('record.plot.period', { first: endText(fromMs), last: endText(toMs) })}
        </span>
        {isTable ? null : <Legend series={rows.map(({ one }) => one)} />}
        <div class="actions no-print">
          {zoom === undefined || isTable ? null : (
            <Button kind="quiet" onClick={() => setZoom(undefined)}>
              {t('record.plot.whole')}
            </Button>
          )}
          <Button kind="quiet" onClick={() => setTable(!isTable)}>
            {t(isTable ? 'record.plot.plot' : 'record.plot.table')}
          </Button>
        </div>
      </div>
      {isTable ? (
        series.map((one, i) => (
          <Fragment key={i}>
            <PlotTable series={one} />
            {one.summary}
          </Fragment>
        ))
      ) : drawing === undefined ? (
        <Loading />
      ) : drawing === 'failed' ? (
        <p class="soft">{t('design.not-loaded')}</p>
      ) : (
        rows.map(({ one, line, isLast }, i) => (
          <Fragment key={i}>
            <PlotRow
              {...drawing}
              line={line}
              series={one}
              spanMs={spanMs}
              height={height}
              hasTimeLabels={isLast}
              eventsMs={marked.map(({ timeMs }) => timeMs)}
              focusMs={focusMs}
              onZoom={setZoom}
              onFollow={onFollow}
            />
            {isLast && zoom === undefined ? one.summary : null}
          </Fragment>
        ))
      )}
      {marked.length === 0 ? null : (
        <ol class="plot-events" aria-label={t('record.plot.events')}>
          {marked.map(({ description }, i) => (
            <li key={i}>{description}</li>
          ))}
        </ol>
      )}
    </div>
  );
}

/** One quantity's plot, with its name and the value under the pointer, whose time leads to its entry. */
function PlotRow({
  Canvas,
  line,
  focusMs = Infinity,
  ...canvas
}: Omit<PlotCanvasProps, 'onPoint'> & Pick<PlotProps, 'focusMs'> & { Canvas: Canvas; line: PlotLine }) {
  const { series } = canvas;
  const [pointed, setPointed] = useState<{ series: PlotSeries; i: number | undefined }>();
  const i =
    (pointed?.series === series ? pointed.i : undefined) ??
    nearestValue(series.timesMs, line.values, focusMs);
  const description = useMemo(() => describe(series, line), [series, line]);
  return (
    <figure class="plot-row">
      <figcaption>
        <strong>{line.label}</strong>
        {i === undefined ? null : (
          <span class="plot-value">
            <PlotValue line={line} i={i} unit={series.unit} />
          </span>
        )}
        <span class="soft">
          {i === undefined ? (
            t('record.series.empty')
          ) : (
            <EntryLink to={line.links?.[i]}>
              <Literal>{whenText(plotTime(series, i))}</Literal>
            </EntryLink>
          )}
        </span>
        {line.reference === undefined ? null : (
          <span class="soft">
            {t('record.plot.reference', { range: rangeText([line.reference.low, line.reference.high]) })}
          </span>
        )}
        {line.note === undefined ? null : <span class="soft">{line.note}</span>}
        <span class="hidden">{description}</span>
      </figcaption>
      <Canvas {...canvas} onPoint={(at) => setPointed({ series, i: at })} />
    </figure>
  );
}

/** Describes the plot for screen readers. */
function describe({ unit }: PlotSeries, { values, levels }: PlotLine): string {
  const extremes = minMax(values);
  if (extremes === undefined) return '';
  const summary = t('record.plot.summary', {
    count: Array.from(values).filter((value) => !Number.isNaN(value)).length,
    low: measuredText(extremes.low),
    high: measuredText(extremes.high),
    unit,
  });
  // Values that were never compared with a range, such as a study's means, must not be called normal.
  if (levels === undefined) return summary;
  return t('record.plot.summary.levels', {
    summary,
    outside: levels.filter((level) => level !== 0).length,
    urgent: levels.filter((level) => level === LEVEL_URGENT).length,
  });
}

/** Explains only the marks that are in use. */
function Legend({ series }: { series: readonly PlotSeries[] }) {
  const lines = series.flatMap((one) => one.lines);
  const resolutions = new Set(series.map(plotResolution));
  const hasEntered = series.some(
    (one) => plotResolution(one) === 'each' && one.lines[0]?.isEntered?.includes(1) === true,
  );
  const keys = [
    ['usual', t('record.results.usual'), lines.some(({ reference }) => reference !== undefined)],
    ['outside', t('design.level.out-of-range'), lines.some(({ levels }) => levels?.includes(1) === true)],
    ['urgent', t('design.level.urgent'), lines.some(({ levels }) => levels?.includes(LEVEL_URGENT) === true)],
    ['entered', t('record.plot.entered'), hasEntered],
    ['spread', t('record.plot.day'), resolutions.has('day')],
    ['spread', t('record.plot.week'), resolutions.has('week')],
  ] as const;
  return (
    <div class="plot-legend" aria-hidden="true">
      {keys.map(([mark, text, isUsed]) =>
        isUsed ? (
          <span key={text} data-mark={mark}>
            {text}
          </span>
        ) : null,
      )}
    </div>
  );
}
