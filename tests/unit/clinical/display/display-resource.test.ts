import { describe, expect, it } from 'vitest';
import {
  createRecordContext,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  performerOf,
  renderDisplayLine,
  renderPhrase,
  findEnded,
  medicineVersionOf,
  upcomingAppointments,
  type DisplayMessages,
} from '#client/clinical';
import { readBundleEntries, SYNTHEA_BUNDLES } from '../synthea.ts';
import { SAMPLE_NOW, sampleCondition, sampleObservation, samplePatient } from './sample-resources.ts';

/** A record's list as rendered in English. */
function listOf(resources: readonly unknown[], init: { isOneSource?: boolean } = {}): string[] {
  const context = createRecordContext(resources, { nowMs: Date.parse(SAMPLE_NOW), ...init });
  return resources
    .filter((one) => !context.isSuperseded(one))
    .map((one) => renderDisplayLine(displayResource(one, context), ENGLISH_DISPLAY_MESSAGES));
}

describe('a displayed resource', () => {
  it('displays a plain finding without extra labels', () => {
    expect(listOf([sampleCondition('Asthma')])).toEqual(['Asthma']);
  });

  it('shows a corrected value once and marks a withdrawn value as withdrawn, regardless of record order', () => {
    const version = (value: number, versionId: string, status: string) =>
      sampleObservation('Potassium', {
        id: 'k',
        meta: { versionId },
        status,
        valueQuantity: { value, unit: 'mmol/L' },
      });
    const corrected = ['Potassium (corrected): 4.1 mmol/L (no range or flag), 10-Dec-2026 08:00 UTC'];
    const [old, fixed] = [version(8.9, '1', 'final'), version(4.1, '2', 'corrected')];
    expect(listOf([old, fixed])).toEqual(corrected);
    expect(listOf([fixed, old])).toEqual(corrected);
    expect(listOf([old, version(8.9, '2', 'entered-in-error')])).toEqual([
      'Entered in error: Potassium, 10-Dec-2026 08:00 UTC',
    ]);
  });

  it('assumes that differing patient references mean one person in a merged record, but two people within one file', () => {
    const record = [
      samplePatient(),
      sampleCondition('Gout'),
      sampleCondition('Asthma', { subject: { reference: 'Patient/17' } }),
    ];
    expect(listOf(record).at(-1)).toBe('Asthma');
    expect(listOf(record, { isOneSource: true }).at(-1)).toBe('Somebody else: Asthma');
  });

  it('shows a document bundle by its title and date, not its whole text', () => {
    const composition = {
      resourceType: 'Composition',
      title: 'Patient summary',
      date: '2026-12-01',
      section: [{ title: 'Allergies', text: { div: '<div>Penicillin</div>' } }],
    };
    const document = { resourceType: 'Bundle', type: 'document', entry: [{ resource: composition }] };
    expect(listOf([document])).toEqual(['Patient summary, 01-Dec-2026']);
    expect(listOf([composition])).toEqual(['Patient summary: Allergies: Penicillin, 01-Dec-2026']);
    const draft = { ...document, entry: [{ resource: { ...composition, status: 'preliminary' } }] };
    expect(listOf([draft])).toEqual(['Patient summary (preliminary), 01-Dec-2026']);
  });

  it.each(['text/plain', 'text/html'])('marks where it cuts a long file of type %s', (contentType) => {
    const attachment = { contentType, data: btoa('Take 100 mg. '.repeat(400)) };
    expect(listOf([{ resourceType: 'DocumentReference', content: [{ attachment }] }])[0]).toMatch(/…$/);
  });

  it("shows a message's text and sender", () => {
    const message = {
      resourceType: 'Communication',
      status: 'completed',
      sent: '2026-12-01',
      sender: { display: 'Dr Osei' },
      payload: [{ contentString: 'Come without breakfast.' }],
    };
    expect(listOf([message])).toEqual(['Message: Come without breakfast., 01-Dec-2026']);
    expect(listOf([{ ...message, topic: { text: 'Blood test' } }])).toEqual([
      'Message: Blood test: Come without breakfast., 01-Dec-2026',
    ]);
    expect(performerOf(message, createRecordContext([message], { nowMs: 0 }))).toBe('Dr Osei');
  });

  it('shows upcoming appointments with time, participants, place and status, and omits past and erroneous ones', () => {
    const appointment = (id: string, members: object) => ({
      resourceType: 'Appointment',
      id,
      status: 'booked',
      description: id,
      participant: [
        { actor: { reference: 'Patient/p1' }, status: 'accepted' },
        { actor: { display: 'Dr Osei' }, status: 'accepted' },
        { actor: { display: 'Dr Berg' }, status: 'declined' },
        { actor: { reference: 'Location/3', display: 'Room 3' }, status: 'accepted' },
      ],
      ...members,
    });
    const record = [
      samplePatient(),
      appointment('later', { start: '2027-01-05T08:30:00+01:00', patientInstruction: 'Bring the list' }),
      appointment('now', { start: '2026-12-18T11:45:00Z', minutesDuration: 30 }),
      appointment('off', { status: 'cancelled', start: '2026-12-20T09:00:00Z', end: '2026-12-20T09:30:00Z' }),
      appointment('asked for', {
        status: 'proposed',
        requestedPeriod: [{ start: '2026-12-01' }, { start: '2026-12-28' }],
      }),
      appointment('over', { start: '2026-12-18T11:00:00Z', end: '2026-12-18T11:59:00Z' }),
      appointment('mistaken', { status: 'entered-in-error', start: '2027-01-05T08:30:00Z' }),
      appointment('undated', {}),
    ];
    const coming = upcomingAppointments(createRecordContext(record, { nowMs: Date.parse(SAMPLE_NOW) }));
    expect(coming.map(({ what, isOff }) => [what, isOff])).toEqual([
      ['now', false],
      ['off', true],
      ['asked for', false],
      ['later', false],
    ]);
    const { aside, status } = coming.at(-1)!;
    expect(renderPhrase([status, ': ', aside], ENGLISH_DISPLAY_MESSAGES)).toBe(
      'Booked: Dr Osei, Room 3, Bring the list, Declined: Dr Berg',
    );
  });

  it('keeps record content separate from UI strings, so that only the UI strings need translating', () => {
    const words: DisplayMessages = {
      ...ENGLISH_DISPLAY_MESSAGES,
      language: 'de',
      planned: 'Geplant',
      months: 'Jan Feb Mär Apr Mai Jun Jul Aug Sep Okt Nov Dez',
    };
    const operation = {
      resourceType: 'Procedure',
      status: 'preparation',
      code: { text: 'Hüft-TEP' },
      performedDateTime: '2026-12-16',
    };
    expect(renderDisplayLine(displayResource(operation), words)).toBe('Geplant: Hüft-TEP, 16-Dez-2026');
  });

  it.each(SYNTHEA_BUNDLES)(
    'has one plain line for every entry of $name, and can be sent with postMessage',
    ({ url }) => {
      const resources = readBundleEntries(url).map(({ resource }) => resource);
      const context = createRecordContext(resources, { nowMs: Date.parse(SAMPLE_NOW) });
      for (const resource of resources) {
        const display = displayResource(resource, context);
        const line = renderDisplayLine(structuredClone(display), ENGLISH_DISPLAY_MESSAGES);
        expect(line).toBe(renderDisplayLine(display, ENGLISH_DISPLAY_MESSAGES));
        expect(line).not.toMatch(/undefined|\[object|\{\w+\}|\n/);
        expect(line.length).toBeGreaterThan(2);
      }
    },
  );

  it.each([
    null,
    7,
    'text',
    [],
    {},
    { resourceType: 7 },
    { resourceType: 'Observation', code: [null], component: [[]] },
  ])('does not fail on %j', (value) => {
    expect(() => renderDisplayLine(displayResource(value), ENGLISH_DISPLAY_MESSAGES)).not.toThrow();
  });
});

it('does not take an order not to give a drug for its prescription', () => {
  const stop = {
    resourceType: 'MedicationRequest',
    status: 'stopped',
    medicationCodeableConcept: { text: 'Warfarin' },
  };
  const ban = { ...stop, status: 'active', doNotPerform: true };
  const context = createRecordContext([stop, ban], { nowMs: Date.parse(SAMPLE_NOW) });
  expect([medicineVersionOf(ban, context), findEnded(stop, context)]).toEqual([undefined, []]);
});
