// @vitest-environment happy-dom
/** A date without a time stays that date in every place, west of UTC and far east of it. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { HOUR_MS } from '#base';
import {
  createRecordContext,
  HEART_RATE,
  labResultSeries,
  measure,
  measureSamples,
  seriesOf,
  urgentResults,
  WEIGHT,
} from '#client/clinical';
import { Plot } from '../../../../dashboard/app/design/plot/plot.tsx';
import { Ago } from '../../../../dashboard/app/pages/alerts/alert-value.tsx';
import { medicineEventsOf } from '../../../../dashboard/app/pages/record/measurements/medicine-marks.tsx';
import { MeasurementPlots } from '../../../../dashboard/app/pages/record/measurements/measurement-plots.tsx';
import { ObservationTable } from '../../../../dashboard/app/pages/record/measurements/observation-table.tsx';
import { Vitals } from '../../../../dashboard/app/pages/record/measurements/vitals.tsx';
import { RecordsByDay } from '../../../../dashboard/app/pages/record/records-by-day.tsx';
import { CohortPlot } from '../../../../dashboard/app/pages/researcher/cohort-plot.tsx';
import { alertView } from '../../../../dashboard/app/worker/alerts/alert-view.ts';
import { observationSets } from '../../../../dashboard/app/worker/record/measurements/observation-sets.ts';
import { sampledRows } from '../../../../dashboard/app/worker/record/measurements/sampled-rows.ts';
import {
  labResultPlot,
  measurementPlots,
} from '../../../../dashboard/app/worker/record/measurements/series.ts';
import { withCourses } from '../../../../dashboard/app/worker/record/measurements/strip-courses.ts';
import { latestVitals } from '../../../../dashboard/app/worker/record/measurements/vitals.ts';
import { resourceDisplayView } from '../../../../dashboard/app/worker/record/resource-view.ts';
import { press, show, tableRows, textOf } from './dom.ts';

vi.mock('../../../../dashboard/app/design/plot/plot-canvas.tsx', () => ({ PlotCanvas: () => null }));

const subject = 'Patient/1';
const weight = (effectiveDateTime: string, value = 73.3) => ({
  ...measure(WEIGHT, { value }, { subject, effective: '2025-01-01T00:00:00Z' }),
  effectiveDateTime,
});
const potassium = (effectiveDateTime: string | undefined, value = 4.1) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ code: 'laboratory' }] }],
  code: { coding: [{ system: 'http://loinc.org', code: '2823-3' }] },
  valueQuantity: { value, unit: 'mmol/L' },
  ...(effectiveDateTime && { effectiveDateTime }),
});

function chartOf(resources, calendar = 'reader') {
  const context = createRecordContext(resources, { nowMs: Date.now(), calendar });
  const records = resources.map((resource, i) => ({
    recordId: `${i}`,
    writer: '',
    isAmended: false,
    resource,
  }));
  return { context, records, series: seriesOf(records, context), tests: labResultSeries(records, context) };
}

const period = () => textOf(document.querySelector('.plot-period'));
async function plottedTimes() {
  await press('Show as table');
  return tableRows().map(([time]) => time.replace(/:00 \S+$/, ''));
}
const showPlots = (found) => show(MeasurementPlots, { found, chart: { chartRef: {}, base: '' } });

describe.each([
  ['America/Los_Angeles', '-08:00'],
  ['Pacific/Kiritimati', '+14:00'],
])('in %s', (zone, offset) => {
  const isEast = offset.startsWith('+');
  beforeAll(() => void vi.stubEnv('TZ', zone));
  afterAll(() => void vi.unstubAllEnvs());
  const at = (time: string) => `2025-01-${time}:00${offset}`;

  it('plots a weight on its day, between the evening before and the morning after', async () => {
    const { series } = chartOf([weight('2025-01-04'), weight(at('03T23:00')), weight(at('05T01:00'))]);
    await showPlots(measurementPlots(series, { toMs: Date.parse(at('05T02:00')) }));
    expect(await plottedTimes()).toEqual(['05-Jan-2025 01:00', '04-Jan-2025', '03-Jan-2025 23:00']);
  });

  it('names the day in the caption and the period of a plot', async () => {
    const { series } = chartOf([weight('2025-01-04'), weight('2025-01-05')]);
    await showPlots(measurementPlots(series, { toMs: Date.parse(at('05T09:00')) }));
    expect(period()).toBe('From 04-Jan-2025 to 05-Jan-2025');
    expect(textOf(document.querySelector('figcaption a'))).toBe('05-Jan-2025');
  });

  it('gives each result as much of a date as it has, also at midnight UTC', async () => {
    const { tests } = chartOf(['2024-11', '2025-01-04', '2025-01-07T00:00:00Z'].map((one) => potassium(one)));
    await showPlots([labResultPlot(tests[0], Date.now())]);
    const midnight = isEast ? '07-Jan-2025 14:00' : '06-Jan-2025 16:00';
    expect(await plottedTimes()).toEqual([midnight, '04-Jan-2025', 'Nov-2024']);
  });

  it('takes the newest value by the days of the reader, and dates its curve', async () => {
    const { series } = chartOf([weight('2025-01-02'), weight(at('03T23:00')), weight('2025-01-04', 75)]);
    const vitals = withCourses(latestVitals(series), series, () => true);
    const { text } = await show(Vitals, { view: { vitals, results: [] }, base: '' });
    expect(text()).toMatch(/75 kg.*04-Jan-2025/);
    expect(document.querySelector('.sparkline').title.replaceAll(/[\u2066-\u2069]/g, '')).toBe(
      'Trend from 02-Jan-2025 to 04-Jan-2025',
    );
    const morning = chartOf([weight('2025-01-04'), weight(at('04T07:00'), 75)]);
    expect(latestVitals(morning.series)).toMatchObject([{ when: Date.parse(at('04T07:00')) }]);
  });

  it('heads a set of observations with its day alone', async () => {
    const pulse = (effectiveDateTime) => ({
      ...measure(HEART_RATE, { value: 70 }, { subject, effective: at('01T01:00') }),
      effectiveDateTime,
    });
    const sets = observationSets(chartOf([pulse('2025-01-04'), pulse(at('03T23:00'))]).series);
    await show(ObservationTable, { sets, earlier: 0, latest: [], base: '' });
    const heads = [...document.querySelectorAll('thead time')].map((one) => textOf(one).trim());
    expect(heads).toEqual(['04-Jan-2025', '03-Jan-2025 23:00']);
  });

  it.each(['reader', 'everywhere'])('lets no result replace another of its day (%s)', (calendar) => {
    const current = (time: string) =>
      chartOf([potassium('2025-01-04'), potassium(at(time), 6.8)], calendar).tests[0].current.length;
    expect(['04T00:30', '04T23:30', '06T12:00'].map(current)).toEqual([2, 2, 1]);
  });

  it.each([
    ['its own', potassium('2025-01-04', 7.5)],
    [
      "its report's",
      {
        resourceType: 'DiagnosticReport',
        status: 'final',
        code: { text: 'Electrolytes' },
        effectiveDateTime: '2025-01-04',
        contained: [{ ...potassium(undefined, 7.5), id: 'k' }],
        result: [{ reference: '#k' }],
      },
    ],
  ])('dates an alert by %s day, and counts no hours from it', async (_, stored) => {
    const [{ resource, timeMs }] = urgentResults(stored, []);
    const hit = { recordId: Uint8Array.of(1), timeMs, amendedBy: null };
    const { when } = alertView({ resource, timeMs, hit, hits: [hit], episodes: [] });
    expect((await show(Ago, { when })).text()).toBe('04-Jan-2025');
  });

  it('gives no day to a medicine that began in a month', async () => {
    const marks = ['2025-01', '2025-01-04'].map((when) => ({ when, kind: 'started', name: 'A', dose: '' }));
    const timesMs = [Date.UTC(2024, 11), Date.UTC(2025, 1)];
    const series = [{ label: '', unit: '', timesMs, dates: [], lines: [{ label: '', values: [1, 2] }] }];
    await show(Plot, { series, events: medicineEventsOf(marks, timesMs[0], '') });
    expect([...document.querySelectorAll('.plot-events bdi')].map((one) => textOf(one))).toEqual([
      'Jan-2025',
      '04-Jan-2025',
    ]);
  });

  it.each([
    ['day', '01-Jan-2025', '01-Feb-2025'],
    ['month', 'Jan-2025', 'Feb-2025'],
  ])("dates a study's means of each %s", async (interval, first, last) => {
    const points = [0, 1].map((month) => ({ timeMs: Date.UTC(2025, month), mean: 1, count: 1 }));
    await show(CohortPlot, { trends: [{ code: '1', name: 'A', unit: '', interval, points }], title: '' });
    expect(period()).toBe('From 01-Jan-2025 to 01-Feb-2025');
    expect(await plottedTimes()).toEqual([last, first]);
  });

  it("lists a device's urgent pulse under the day of the faint at that hour", async () => {
    const faintMs = Date.parse(at(isEast ? '07T09:00' : '07T13:00'));
    const startMs = faintMs - (faintMs % (24 * HOUR_MS));
    const values = Array.from({ length: 24 }, (_, i) =>
      startMs + i * HOUR_MS === faintMs ? 190 : i === 0 ? 110 : 70,
    );
    const pulses = measureSamples(
      HEART_RATE,
      { startMs, periodMs: HOUR_MS, values },
      { subject, device: 'Device/1' },
    );
    const faint = {
      resourceType: 'Condition',
      code: { text: 'Faint' },
      onsetDateTime: new Date(faintMs).toISOString(),
    };
    const { context, records } = chartOf([pulses]);
    const rows = [faint, pulses].map((resource, i) => ({
      id: `${i}`,
      category: 'condition',
      excerpt: '',
      writerName: '',
      read: resourceDisplayView(resource, context),
      series: resource === faint ? null : sampledRows(records, context).get('0'),
    }));
    await show(RecordsByDay, { rows, base: '' });
    const days = [...document.querySelectorAll('h2.day')].map((one) => textOf(one.parentElement));
    expect(days).toEqual([
      expect.stringMatching(/^Tue 07-Jan-2025.*Faint.*70–190.*Urgent/),
      expect.stringMatching(/^Mon 06-Jan-2025(?!.*(190|Urgent)).*70–110.*high/i),
    ]);
  });
});
