/** What the migration restores from the originals, and above all what it leaves alone. */
import { describe, expect, it } from 'vitest';
import { at, objectsOf, type JsonObject, type Resource } from '#client/clinical';
import {
  applyMessage,
  ChartDraft,
  noteMissedCorrections,
  parseMessage,
  reconvert,
} from '#client/clinical/hl7';
import { HL7_REPLACED_URL } from '../../../../client/clinical/codes/hl7-names.ts';
import { adt, hour, message, msh, obr, obx, pid, potassium, segment, type Fields } from './messages.ts';

/** A chart with its earlier versions, and with the faults of earlier releases. */
class OldChart {
  readonly #current = new Map<string, Resource>();
  readonly #earlier: Resource[] = [];
  readonly #zone: string;

  constructor(zone = 'UTC') {
    this.#zone = zone;
  }

  all(type: string): Resource[] {
    return [...this.#current.values()].filter(({ resourceType }) => resourceType === type);
  }

  file(text: string, known = this.#current): this {
    const draft = new ChartDraft('Patient/p', known);
    for (const part of parseMessage(Buffer.from(text), { zone: this.#zone })) applyMessage(draft, part);
    for (const resource of draft.changes.values()) this.#put(resource);
    return this;
  }

  /** Files a message without the stored results, as a server with an index did. */
  miss(text: string): this {
    return this.file(text, new Map([...this.#current].filter(([key]) => key.startsWith('Document'))));
  }

  /** Changes the newest resource of a type. */
  edit(type: string, members: JsonObject): this {
    this.#put({ ...this.all(type).at(-1)!, ...members });
    return this;
  }

  loseLastOriginal(): this {
    this.#current.delete(`DocumentReference/${String(this.all('DocumentReference').at(-1)!['id'])}`);
    return this;
  }

  /** Files a second part, and removes the first one as 0.10.0 did. */
  replaceWith(text: string): this {
    const { resourceType, id, subject, effectiveDateTime, category, code } = this.all('Observation')[0]!;
    const extension = [{ url: HL7_REPLACED_URL, valueBoolean: true }];
    const kept = { resourceType, id, subject, effectiveDateTime, category, code };
    this.file(text).#put({ ...kept, extension, status: 'entered-in-error' });
    const report = this.all('DiagnosticReport')[0]!;
    const [removed, added] = objectsOf(report['result']);
    this.#current.set(`DiagnosticReport/${String(report['id'])}`, {
      ...report,
      result: [{ ...added, reference: removed!['reference'] }, added],
      presentedForm: objectsOf(report['presentedForm']).slice(-1),
    });
    return this;
  }

  /** Returns the number of resources that it changed. */
  migrate(): number {
    const { restored } = reconvert([...this.#current.values()], this.#earlier);
    for (const next of restored.values()) this.#put(next);
    return restored.size;
  }

  /** Returns the number of results that got a note about a correction. */
  note(): number {
    const noted = noteMissedCorrections([...this.#current.values()], this.#earlier);
    for (const next of noted.values()) this.#put(next);
    return noted.size;
  }

  #put(resource: Resource): void {
    const key = `${resource.resourceType}/${String(resource['id'])}`;
    const before = this.#current.get(key);
    if (before) this.#earlier.push(before);
    this.#current.set(key, JSON.parse(JSON.stringify(resource)) as Resource);
  }
}

const STRUCK = { status: 'entered-in-error' };
const NOTE = { note: [{ text: 'Discussed with the laboratory' }] };

describe('a correction that the feed missed', () => {
  const corrected = (order: Fields = {}): string[] => [obr(order), obx({ 5: '4.6', 11: 'C' })];
  const correction = adt(11, 'A08', pid(), ...corrected());
  const letter = (time: number, event: string, ...more: string[]): string =>
    message(
      msh({ 7: hour(time), 9: `MDM^${event}`, 10: `D${time}` }),
      pid(),
      segment('TXA', { 2: 'PC', 12: 'N1' }),
      ...more,
    );
  const inLetter = letter(11, 'T02', ...corrected(), obx({ 2: 'TX', 3: 'L^Letter', 5: 'Dear colleague' }));
  const reported = (zone?: string): OldChart => new OldChart(zone).file(potassium(9, 'F', '4.1'));

  it.each([
    ['in an admission', () => reported().miss(correction)],
    ['in a letter', () => reported().miss(inLetter)],
    ['in local time', () => reported('Europe/Berlin').miss(correction)],
    [
      'after a preliminary value',
      () =>
        new OldChart()
          .file(potassium(8, 'P', '4.0'))
          .file(potassium(9, 'F', '4.1'))
          .miss(correction),
    ],
  ])('is applied once %s', (_, build) => {
    const chart = build();
    expect([chart.migrate(), chart.migrate(), chart.note()]).toEqual([2, 0, 0]);
    expect(at(chart.all('Observation')[0], 'valueQuantity', 'value')).toBe(4.6);
  });

  it('is not undone when the laboratory repeats its first report', () => {
    const chart = reported().miss(correction);
    chart.migrate();
    const repeat = message(msh({ 7: hour(14), 10: 'R14' }), pid(), obr({ 22: hour(9) }), obx());
    expect(() => chart.file(repeat)).toThrow('unclear whether this result is newer');
  });

  const restricted = correction.replace('||ADT', '|R|ADT');

  it.each([
    [
      'it was issued before the result',
      () => reported().miss(adt(11, 'A08', pid(), ...corrected({ 22: hour(8) }))),
    ],
    ['its sender restricted it', () => reported().miss(restricted)],
    ['it is a restricted withdrawal', () => reported().miss(restricted.replace(/C$/, 'D'))],
    ['a doctor added a note', () => reported().miss(correction).edit('Observation', NOTE)],
    [
      'a doctor changed the unit',
      () =>
        reported()
          .miss(correction)
          .edit('Observation', { valueQuantity: { value: 4.1, unit: 'mg/dL' } }),
    ],
  ])('is only noted, once, if %s', (_, build) => {
    const chart = build();
    expect([chart.migrate(), chart.note(), chart.note()]).toEqual([0, 1, 0]);
    expect(chart.all('Observation')).toMatchObject([{ status: 'final', valueQuantity: { value: 4.1 } }]);
  });

  it('keeps its note when the first report is repeated, and loses it with the next correction', () => {
    const chart = reported().miss(restricted);
    chart.note();
    chart.file(message(msh({ 7: hour(14), 10: 'R14' }), pid(), obr({ 22: hour(9) }), obx()));
    expect(at(chart.all('Observation')[0], 'note', 'text')).toContain('may be outdated');
    chart.file(potassium(15, 'C', '4.6'));
    expect([chart.note(), chart.all('Observation')[0]!['note']]).toEqual([0, undefined]);
  });

  it.each([
    [
      'the result was cancelled',
      () =>
        reported()
          .file(potassium(10, 'X', '4.1'))
          .miss(correction),
    ],
    ['its message was struck', () => reported().miss(correction).edit('DocumentReference', STRUCK)],
    ['its letter was cancelled', () => reported().miss(inLetter).miss(letter(12, 'T11'))],
    [
      'a doctor has undone it',
      () =>
        reported()
          .file(correction)
          .edit('Observation', { valueQuantity: { value: 4.1, unit: 'mmol/L' } }),
    ],
    [
      'a later report, whose original is missing, confirmed the value',
      () =>
        reported()
          .miss(correction)
          .file(potassium(12, 'C', '4.1'))
          .loseLastOriginal(),
    ],
  ])('is neither applied nor noted if %s', (_, build) => {
    const chart = build();
    expect([chart.migrate(), chart.note()]).toEqual([0, 0]);
  });
});

describe('a removed finding', () => {
  const part = (time: number, subId: string): string =>
    message(
      msh({ 7: hour(time), 10: `M${time}` }),
      pid(),
      obr({ 4: 'H^Histology', 25: 'F' }),
      obx({
        2: 'ED',
        3: 'R^Report',
        4: subId,
        5: `^AP^PDF^Base64^${btoa(`%PDF-1.4\n${subId}\n%%EOF`)}`,
        6: '',
      }),
    );
  const reported = (): OldChart => new OldChart().file(part(10, 'A'));

  it('is restored once, with its file and in its category', () => {
    const category = [{ text: 'From the sender’s settings' }];
    const chart = reported().replaceWith(part(12, 'B'));
    Object.assign(chart.all('Observation')[0]!, { category });
    expect([chart.migrate(), chart.migrate()]).toEqual([2, 0]);
    expect(chart.all('Observation')[0]).toMatchObject({ status: 'final', category });
    expect(chart.all('DiagnosticReport')[0]!['presentedForm']).toHaveLength(2);
  });

  it.each([
    ['a doctor had added a note', 'Observation', NOTE],
    ['a doctor had deleted its file', 'DiagnosticReport', { presentedForm: undefined }],
    ['its message was struck', 'DocumentReference', STRUCK],
  ])('is not restored if %s', (_, type, members) => {
    expect(reported().edit(type, members).replaceWith(part(12, 'B')).migrate()).toBe(0);
  });

  it('is not restored if the original of the last message is missing', () => {
    const correction = part(13, 'B').replace(/F$/, 'C');
    expect(reported().replaceWith(part(12, 'B')).file(correction).loseLastOriginal().migrate()).toBe(0);
  });
});
