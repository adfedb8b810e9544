import type { ComponentChildren } from 'preact';
import { t } from '../../i18n/translate.ts';
import { LevelTag } from '../level-tag.tsx';
import { DateOrTime } from '../literal.tsx';
import { Table } from '../table.tsx';
import {
  LEVEL_URGENT,
  measuredText,
  plotTime,
  withUnit,
  type PlotLine,
  type PlotSeries,
} from './plot-series.ts';

/** Every value of a plot, newest first. */
export function PlotTable({ series }: { series: PlotSeries }) {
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
          cell: ({ i }) => (
            <EntryLink to={lines.map(({ links }) => links?.[i]).find(Boolean)}>
              <DateOrTime when={plotTime(series, i)} withSeconds />
            </EntryLink>
          ),
          sort: ({ atMs }) => atMs,
        },
        ...lines.map((line) => ({
          label: withUnit(lines.length === 1 ? t('record.plot.value') : line.label, unit),
          cell: ({ i }: { i: number }) => <PlotValue line={line} i={i} />,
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

export const EntryLink = ({ to, children }: { to: string | undefined; children: ComponentChildren }) =>
  to ? <a href={to}>{children}</a> : <>{children}</>;

/** One value of a line, with its level. */
export function PlotValue({
  line: { values, bounds, levels },
  i,
  unit,
}: {
  line: PlotLine;
  i: number;
  unit?: string;
}) {
  const value = values[i] ?? Number.NaN;
  if (Number.isNaN(value)) return <span class="soft">–</span>;
  const level = levels?.[i] ?? 0;
  return (
    <>
      <bdi translate={false}>
        {['< ', '', '> '][(bounds?.[i] ?? 0) + 1]}
        {measuredText(value)}
        {unit === undefined ? null : <small> {unit}</small>}
      </bdi>{' '}
      {level === 0 ? null : <LevelTag level={level === LEVEL_URGENT ? 'urgent' : 'out-of-range'} />}
    </>
  );
}
