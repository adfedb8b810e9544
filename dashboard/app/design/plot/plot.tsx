import './plot.css';
import type { ComponentType } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { numberText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { Button } from '../button.tsx';
import { Literal, Time } from '../literal.tsx';
import { Loading } from '../loading.tsx';
import { aggregateIntoBands, plotResolution, zoomSeries } from './plot-bands.ts';
import { minMax } from './min-max.ts';
import { plotTimeText, withUnit, type PlotLine, type PlotSeries } from './plot-series.ts';
import { Table } from '../table.tsx';

type Frame = readonly [number, number];
type Canvas = ComponentType<{
  series: PlotSeries;
  height: number;
  syncKey: string | undefined;
  onFrame: (frame: Frame) => void;
}>;

/** Values over time with their usual range, and the same as a table for who can not see it. */
export function Plot({
  series,
  height = 220,
  syncKey,
}: {
  series: PlotSeries;
  height?: number;
  syncKey?: string;
}) {
  const [isTable, setTable] = useState(false);
  const [Drawn, setDrawn] = useState<{ Canvas: Canvas }>();
  const [frame, setFrame] = useState<Frame>();
  useEffect(() => {
    let isCurrent = true;
    void import('./plot-canvas.tsx').then(({ PlotCanvas }) => {
      if (isCurrent) setDrawn({ Canvas: PlotCanvas });
    });
    return () => {
      isCurrent = false;
    };
  }, []);
  useEffect(() => setFrame(undefined), [series]);
  const part = useMemo(() => (frame === undefined ? series : zoomSeries(series, frame)), [series, frame]);
  const drawn = useMemo(() => aggregateIntoBands(part), [part]);
  const resolution = plotResolution(part);
  return (
    <figure class="plot">
      {isTable ? (
        <PlotTable series={series} />
      ) : Drawn === undefined ? (
        <Loading />
      ) : (
        <Drawn.Canvas series={drawn} height={height} syncKey={syncKey} onFrame={setFrame} />
      )}
      <figcaption>
        <PlotDescription series={part} />{' '}
        {isTable || resolution === 'each' ? null : t(`record.plot.${resolution}`)}
      </figcaption>
      <div class="actions">
        <Button kind="quiet" onClick={() => setTable(!isTable)}>
          {t(isTable ? 'record.plot.plot' : 'record.plot.table')}
        </Button>
        {frame === undefined || isTable ? null : (
          <Button kind="quiet" onClick={() => setFrame(undefined)}>
            {t('record.plot.whole')}
          </Button>
        )}
      </div>
    </figure>
  );
}

/** What the drawing says, for who can not see it. */
function PlotDescription({ series }: { series: PlotSeries }) {
  const { timesMs, lines, unit } = series;
  const [first, last] = [timesMs[0], timesMs.at(-1)];
  if (first === undefined || last === undefined) return null;
  const count = numberText(timesMs.length);
  const sentences = lines.flatMap(({ label, values, reference }) => {
    const extremes = minMax(values);
    if (extremes === undefined) return [];
    const facts = { low: numberText(extremes.low), high: numberText(extremes.high), unit };
    const range =
      lines.length === 1
        ? t('record.plot.range', facts)
        : listText([label, t('record.plot.range', facts)], ': ');
    return reference === undefined ? [range] : [range, referenceText(reference, unit)];
  });
  const when = t('record.plot.summary', {
    count,
    first: plotTimeText(series, first),
    last: plotTimeText(series, last),
  });
  return [when, ...sentences].join(' ');
}

function referenceText({ low, high }: NonNullable<PlotLine['reference']>, unit: string): string {
  if (low === -Infinity) return t('record.plot.reference.to', { high: numberText(high), unit });
  if (high === Infinity) return t('record.plot.reference.from', { low: numberText(low), unit });
  return t('record.plot.reference', { low: numberText(low), high: numberText(high), unit });
}

function PlotTable({ series }: { series: PlotSeries }) {
  const { timesMs, lines, unit, label } = series;
  const rows = Array.from(timesMs, (atMs, i) => ({ atMs, i }))
    .filter(({ i }) => lines.some(({ values }) => !Number.isNaN(values[i] ?? Number.NaN)))
    .toReversed();
  const isTyped = (i: number): boolean => lines.some(({ isEntered }) => isEntered?.[i] === 1);
  return (
    <Table
      caption={label}
      rows={rows}
      keyOf={({ i }) => String(i)}
      columns={[
        {
          label: t('record.plot.time'),
          isHead: true,
          cell: ({ atMs }) =>
            series.isByDay === true ? (
              <Literal>{plotTimeText(series, atMs)}</Literal>
            ) : (
              <Time atMs={atMs} withSeconds />
            ),
          sort: ({ atMs }) => atMs,
        },
        ...lines.map((line) => ({
          label: withUnit(lines.length === 1 ? t('record.plot.value') : line.label, unit),
          isNumber: true,
          cell: ({ i }: { i: number }) => <Value line={line} i={i} />,
          sort: ({ i }: { i: number }) => line.values[i] ?? 0,
        })),
        ...(lines.every(({ isEntered }) => isEntered === undefined)
          ? []
          : [
              {
                label: t('record.plot.origin'),
                cell: ({ i }: { i: number }) => t(isTyped(i) ? 'record.plot.entered' : 'record.plot.sensed'),
              },
            ]),
      ]}
    />
  );
}

function Value({ line: { reference, values, bounds }, i }: { line: PlotLine; i: number }) {
  const value = values[i] ?? Number.NaN;
  if (Number.isNaN(value)) return <span class="soft">–</span>;
  const isOutside = reference !== undefined && (value < reference.low || value > reference.high);
  return (
    <>
      <bdi translate={false}>
        {['< ', '', '> '][(bounds?.[i] ?? 0) + 1]}
        {numberText(value)}
      </bdi>
      {isOutside ? ` ${t('record.plot.outside')}` : ''}
    </>
  );
}
