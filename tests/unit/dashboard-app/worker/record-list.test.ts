import { describe, expect, it } from 'vitest';
import { buildDisplayContext, parseRecordResource, type OpenedRecord } from '#client/sdk';
import { ENGLISH_DISPLAY_MESSAGES, renderPhrase, type Phrase, type Resource } from '#client/clinical';
import { changedResource } from '../../../../client/clinical/fhir/changed-resource.ts';
import { recentMonths } from '../../../../dashboard/app/worker/record/find-and-open.ts';
import {
  parseRecordJson,
  resourceDisplayView,
} from '../../../../dashboard/app/worker/record/resource-view.ts';
import {
  decodeAttachment,
  resourceSourceText,
} from '../../../../dashboard/app/worker/record/safe-content.ts';
import { partialDateText } from '../../../../dashboard/app/i18n/format.ts';

let height = 0;
const record = (resource: object, hit: object = {}): OpenedRecord =>
  ({
    hit: { recordId: new Uint8Array(32), height: (height += 1), sequence: 0, amendedBy: null, ...hit },
    mediaType: 'application/fhir+json',
    resource: new TextEncoder().encode(JSON.stringify(resource)),
  }) as unknown as OpenedRecord;
const said = (phrase: Phrase | null): string => renderPhrase(phrase ?? '', ENGLISH_DISPLAY_MESSAGES);
const potassium = (value: number, more: object = {}) => ({
  resourceType: 'Observation',
  id: 'k1',
  status: 'final',
  code: { text: 'Potassium' },
  valueQuantity: { value, unit: 'mmol/L' },
  effectiveDateTime: '2026-12-10',
  ...more,
});

/** Returns how each record is displayed in the context of the others. */
function shown(...records: OpenedRecord[]) {
  const ground = buildDisplayContext(records, undefined);
  return records.map((one) =>
    resourceDisplayView(parseRecordResource(one) as Resource, ground, one.hit.amendedBy !== null),
  );
}

describe('a record in a list', () => {
  it('shows the newer version and strikes through the older one, whoever sent them', () => {
    const [before, after] = shown(
      record(potassium(8.9, { meta: { versionId: '1' } })),
      record(potassium(4.1, { meta: { versionId: '2' }, status: 'corrected' })),
    );
    expect(said(before!.struck)).toBe('Older version');
    expect(before).toMatchObject({ flags: [], parts: [] });
    expect(after!.struck).toBeNull();
    expect(said(after!.value)).toBe('4.1 mmol/L');
  });

  it("names a result's laboratory, but no source for the patient's own measurements", () => {
    const by = (...performer: object[]) => said(shown(record(potassium(4, { performer })))[0]!.by);
    expect(by({ reference: 'Patient/1', display: 'Eva Maier' }, { display: 'Central Laboratory' })).toBe(
      'Central Laboratory',
    );
    expect(by({ reference: 'Patient/1', display: 'Eva Maier' })).toBe('');
    expect(by()).toBe('');
  });

  it('does not name the addressee of a referral as its source', () => {
    const [referral] = shown(
      record({ resourceType: 'ServiceRequest', status: 'active', performer: [{ display: 'Ward 3' }] }),
    );
    expect(said(referral!.by)).toBe('');
  });

  it('a medicine is listed on the day it was stopped or its dose changed, or on the day it was recorded if it has no start date', () => {
    const medicine = { status: 'active', medicationCodeableConcept: { text: 'Spironolactone' } };
    const prescribed = {
      ...medicine,
      resourceType: 'MedicationRequest',
      authoredOn: '2026-11-10',
    } as Resource;
    const stated = {
      ...medicine,
      resourceType: 'MedicationStatement',
      dateAsserted: '2026-12-01',
    } as Resource;
    const changed = (before: Resource, action: 'stop' | 'dose') =>
      changedResource(before, { action, date: '2026-12-20', dose: 'Half' }, '2026-12-29T10:00:00Z');
    const ended = { ...stated, status: 'completed', meta: { lastUpdated: '2026-12-05' } };
    const versions = [prescribed, changed(prescribed, 'stop'), stated, changed(stated, 'dose'), ended];
    expect(versions.map((one) => shown(record(one))[0]!.written)).toEqual([
      '2026-11-10',
      '2026-12-20',
      '2026-12-01',
      '2026-12-20',
      '2026-12-05',
    ]);
  });

  it('strikes through all versions of a record that was entered in error or that the ledger marks as replaced', () => {
    const [first, withdrawn, replaced] = shown(
      record(potassium(8.9)),
      record(potassium(8.9, { status: 'entered-in-error' })),
      record(potassium(3, { id: 'k2' }), { amendedBy: new Uint8Array(32) }),
    );
    expect([first, withdrawn, replaced].map((one) => said(one!.struck))).toEqual([
      'Older version',
      'Entered in error',
      'Older version',
    ]);
    // The content of the withdrawn record stays readable.
    expect(said(withdrawn!.head)).toBe('Potassium');
  });

  it("shows a record's original date at its original precision, in every time zone", () => {
    const [day, year] = shown(
      record(potassium(4, { effectiveDateTime: '2024-03-15T23:30:00-05:00' })),
      record(potassium(4, { id: 'k2', effectiveDateTime: '2019' })),
    );
    expect(partialDateText(day!.written.slice(0, 10))).toBe('Fri 15-Mar-2024');
    expect(partialDateText(year!.written)).toBe('2019');
    expect(partialDateText('2024-03')).toBe('Mar-2024');
  });

  it('is still shown when some of its fields are malformed', () => {
    const [one] = shown(
      record({ resourceType: 'Condition', code: 7, onsetDateTime: ['yesterday'], name: 7 }),
    );
    expect(one).toMatchObject({ type: 'Condition', written: '' });
  });

  it('shows no content for a record that is not a JSON object', () => {
    for (const text of ['', '[]', 'null', '{"a":', '\u0000'])
      expect(parseRecordJson(new TextEncoder().encode(text))).toBeUndefined();
    expect(parseRecordJson(new Uint8Array([0xff, 0x7b, 0x7d]))).toBeUndefined();
  });
});

describe('the recent months', () => {
  it('end with the latest month that has begun in any time zone, and include undated records', () => {
    const newYear = Date.UTC(2025, 11, 31, 22);
    expect(recentMonths(2, newYear)).toEqual(['2025-11', '2025-12', '2026-01', 'all']);
    expect(recentMonths(1, Date.UTC(2026, 5, 15))).toEqual(['2026-06', 'all']);
    expect(recentMonths(12, Date.UTC(2026, 5, 15))).toHaveLength(13);
  });
});

describe('the displayed content of a record', () => {
  it('never includes its narrative, at any depth', () => {
    const div = '<div><script>alert(1)</script></div>';
    const text = resourceSourceText({
      resourceType: 'Bundle',
      text: { div },
      entry: [{ resource: { text: { div } } }],
    });
    expect(text).not.toContain('script');
    expect(text).toContain('Bundle');
    expect(resourceSourceText({ data: 'A'.repeat(5000) }).length).toBeLessThan(100);
  });

  it.each(['text/html', 'image/svg+xml', 'application/xhtml+xml', 'text/xml', '', 'application/javascript'])(
    'offers a file of type %j only as a download',
    (contentType) =>
      expect(decodeAttachment({ contentType, data: btoa('x') }, '')).toMatchObject([
        { mediaType: 'application/octet-stream', bytes: Uint8Array.of(120) },
      ]),
  );

  it.each(['Text/Plain; charset=utf-7', 'text/plain; charset=ISO-8859-1', 'text/plain'])(
    'reads an old laboratory’s "µ" as %j',
    (contentType) => {
      expect(decodeAttachment({ contentType, data: btoa('62,5 \u00b5g') }, 'Note')).toMatchObject([
        { mediaType: 'text/plain', title: 'Note', text: '62,5 \u00b5g' },
      ]);
    },
  );

  it('includes no file that is empty or is not base64', () => {
    expect(decodeAttachment({ contentType: 'image/png', data: '%%%' }, '')).toEqual([]);
    expect(decodeAttachment({}, '')).toEqual([]);
  });
});
