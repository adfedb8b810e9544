/** A displayed day is the reader's, and nothing that is filed, stored or alerted depends on her zone. */
import { afterEach, expect, it, test, vi } from 'vitest';
import { calendarDay, DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import {
  bannerLines,
  buildKeyInformation,
  buildPatientBanner,
  createRecordContext,
  defaultLimits,
  encodeSummary,
  filingMonthOf,
  isCurrentEntry,
  keywordsOf,
  readerMessages,
  renderPhraseInline,
  screenRecord,
  sectionLines,
  splitHistory,
  upcomingAppointments,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { COURSE_END_URL } from '../../../client/clinical/identity/clinical-change.ts';
import { fc } from '../../seeded.ts';

const ZONES = [
  'America/Los_Angeles',
  'Pacific/Auckland',
  'Pacific/Kiritimati',
  'Etc/GMT+12',
  'Asia/Kathmandu',
];
const LOS_ANGELES_EVENING = Date.parse('2026-12-30T19:00:00-08:00');
/** A Los Angeles evening, an Auckland morning, New Year in Kiritimati, and three changes of the clocks. */
const MOMENTS = [
  LOS_ANGELES_EVENING,
  ...[
    '2026-12-31T08:00:00+13:00',
    '2027-01-01T00:30:00+14:00',
    '2026-03-08T03:00:00-07:00',
    '2026-11-01T01:00:00-08:00',
    '2026-04-05T02:00:00+12:00',
  ].map((moment) => Date.parse(moment)),
];
const moments = fc
  .tuple(fc.constantFrom(...MOMENTS), fc.integer({ min: -26 * 60, max: 26 * 60 }))
  .map(([timeMs, minutes]) => timeMs + minutes * MINUTE_MS);

afterEach(() => void vi.unstubAllEnvs());

function inZone<T>(zone: string, read: () => T): T {
  vi.stubEnv('TZ', zone);
  return read();
}

/** The reference for a zone's day, which shares no code with the product. */
const dayIn = (timeZone: string, timeMs: number): string =>
  new Date(timeMs).toLocaleDateString('sv', { timeZone });
const dayAfter = (day: string, days: number): string =>
  new Date(Date.parse(day) + days * DAY_MS).toISOString().slice(0, 10);

const subject = { reference: 'Patient/p' };
const medicine = (text: string, more: object): Resource => ({
  resourceType: 'MedicationStatement',
  status: 'active',
  subject,
  medicationCodeableConcept: { text },
  ...more,
});
const course = (text: string, end: string): Resource =>
  medicine(text, { effectivePeriod: { end }, extension: [{ url: COURSE_END_URL, valueString: end }] });
const patientBorn = (birthDate: string): Resource => ({ resourceType: 'Patient', id: 'p', birthDate });

/** One entry of each kind whose last day is `day`. */
const endingOn = (day: string): Resource[] => [
  course('Doxycycline', day),
  { resourceType: 'Condition', subject, code: { text: 'Pneumonia' }, abatementDateTime: day },
  { resourceType: 'Flag', status: 'active', subject, code: { text: 'Isolation' }, period: { end: day } },
];

const readerContext = (resources: readonly Resource[], nowMs: number): RecordContext =>
  createRecordContext(resources, { nowMs, calendar: 'reader' });

const linesOf = (context: RecordContext): string[] =>
  buildKeyInformation(context).flatMap((group) =>
    sectionLines(group)
      .filter(({ kind }) => kind === 'entry')
      .map(({ text }) => `${group.section}: ${renderPhraseInline(text, readerMessages())}`),
  );
const currentOf = (context: RecordContext): string[] =>
  linesOf(context).filter((line) => !line.startsWith('drugs-'));

it("keeps today's course and holds back tomorrow's drug on a Los Angeles evening", () => {
  const dateAsserted = new Date(LOS_ANGELES_EVENING).toISOString();
  const chart = [
    { ...course('Doxycycline', '2026-12-30'), dateAsserted },
    medicine('Prednisolone', { effectivePeriod: { start: '2026-12-31' }, dateAsserted }),
    medicine('Ramipril', { effectivePeriod: { start: '2026-12-30' }, dateAsserted }),
  ];
  const lines = inZone('America/Los_Angeles', () => linesOf(readerContext(chart, LOS_ANGELES_EVENING)));
  expect(lines.toSorted()).toEqual([
    expect.stringMatching(/^drugs-planned: Prednisolone, from 31-Dec-2026, recorded 30-Dec-2026/),
    'drugs: Doxycycline, until 30-Dec-2026, recorded 30-Dec-2026',
    'drugs: Ramipril, since 30-Dec-2026',
  ]);
});

test("entries begin and end, and patients age, at the reader's midnight", async () => {
  await fc.assert(
    fc.property(moments, fc.constantFrom(...ZONES), fc.integer({ min: -1, max: 1 }), (nowMs, zone, days) => {
      vi.stubEnv('TZ', zone);
      const day = dayAfter(dayIn(zone, nowMs), days);
      const read = (...resources: Resource[]) => readerContext(resources, nowMs);
      expect(calendarDay(nowMs, days)).toBe(day);
      expect(currentOf(read(...endingOn(day)))).toHaveLength(days < 0 ? 0 : 3);
      const beginning = medicine('Prednisolone', { effectivePeriod: { start: day } });
      expect(currentOf(read(beginning))).toHaveLength(days > 0 ? 0 : 1);
      const requested = {
        resourceType: 'Appointment',
        status: 'proposed',
        requestedPeriod: [{ start: day }],
      };
      expect(upcomingAppointments(read(requested))).toHaveLength(days < 0 ? 0 : 1);
      const born = `${Number(day.slice(0, 4)) - 40}${day.slice(4)}`;
      const banner = bannerLines(buildPatientBanner(read(patientBorn(born))), readerMessages());
      expect(banner.join()).toContain(days > 0 ? '(39 years)' : '(40 years)');
    }),
    { numRuns: 60 },
  );
});

/** A chart whose entries end around `nowMs`, on a day or at an instant. */
const charts = fc
  .tuple(moments, fc.integer({ min: -36, max: 24 }), fc.constantFrom(10, 10, 19, 24))
  .map(([nowMs, hours, length]) => {
    const end = new Date(nowMs + hours * HOUR_MS).toISOString().slice(0, length);
    const patient = patientBorn(`${Number(end.slice(0, 4)) - 18}${end.slice(4, 10)}`);
    const pulse = {
      resourceType: 'Observation',
      status: 'final',
      subject,
      code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
      effectiveDateTime: new Date(nowMs).toISOString(),
      valueQuantity: { value: 135, system: 'http://unitsofmeasure.org', code: '/min' },
    };
    // A checkpoint always keeps one ended condition as an example, so the chart needs two.
    const gout = { resourceType: 'Condition', subject, code: { text: 'Gout' }, abatementDateTime: end };
    return { nowMs, patient, entries: [gout, ...endingOn(end), pulse] };
  });
type Chart = typeof charts extends fc.Arbitrary<infer T> ? T : never;

const urlOf = (number: number): string =>
  `urn:uuid:00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;

/** Everything that a writer derives from a chart and stores. */
function derive({ nowMs, patient, entries }: Chart) {
  const context = createRecordContext([patient, ...entries], { nowMs });
  const { history } = splitHistory(context);
  const summary = encodeSummary({
    documentId: urlOf(100),
    compositionId: urlOf(101),
    patient: { fullUrl: urlOf(102), resource: patient },
    author: urlOf(102),
    timeMs: nowMs,
    entries: entries.map((resource, i) => ({ fullUrl: urlOf(i), resource })),
  });
  return {
    filing: entries.map((one) => [
      filingMonthOf(one, { nowMs }),
      isCurrentEntry(one, nowMs),
      keywordsOf(one, { category: 'condition', month: 'all' }),
    ]),
    limits: defaultLimits(context.birthDate, nowMs),
    alerts: entries.map((one) => screenRecord(one, context)),
    checkpoint: context.resources.filter((one) => !history.has(one)),
    summary: new TextDecoder().decode(summary),
  };
}

test("filing, alerts, checkpoints and summaries are the same in every writer's zone", async () => {
  await fc.assert(
    fc.property(charts, fc.constantFrom(...ZONES), (chart, zone) => {
      expect(inZone(zone, () => derive(chart))).toEqual(inZone('UTC', () => derive(chart)));
    }),
    { numRuns: 40 },
  );
});

test('a checkpoint and a summary keep every entry that is current for a reader in any zone', async () => {
  await fc.assert(
    fc.property(charts, (chart) => {
      const { checkpoint, summary } = inZone('Pacific/Kiritimati', () => derive(chart));
      const summarised = (JSON.parse(summary) as { entry: { resource: Resource }[] }).entry.map(
        ({ resource }) => resource,
      );
      for (const zone of ZONES) {
        const current = (resources: readonly Resource[]): string[] =>
          inZone(zone, () => currentOf(readerContext(resources, chart.nowMs)));
        const whole = current([chart.patient, ...chart.entries]);
        expect([current(checkpoint), current(summarised)]).toEqual([whole, whole]);
      }
    }),
    { numRuns: 40 },
  );
});
