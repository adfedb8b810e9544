/**
 * Functions that are kept only for programs written against the first release must behave as they did in that
 * release.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { auditEventOf, encodeResource, flagsOf, LOINC, UCUM } from '#client/clinical';

describe('auditEventOf', () => {
  const id = (byte: number) => new Uint8Array(32).fill(byte);
  const context = { patient: '11'.repeat(32), chainId: '33'.repeat(32) };
  const line = {
    kind: 'access.request',
    height: 42,
    timeMs: Date.UTC(2026, 10, 22),
    transaction: id(7),
    actor: id(2),
    subject: null,
    grant: id(9),
    records: [id(3), id(4)],
    action: null,
  };
  const events = [
    auditEventOf(line, context),
    auditEventOf(
      { ...line, kind: 'access.report', action: 'search', grant: null, recordedBy: 'client' },
      context,
    ),
    auditEventOf({ ...line, kind: 'record.anchor', grant: null }, context),
    auditEventOf({ ...line, kind: 'grant.revoke', records: [] }, context),
    auditEventOf(line, { ...context, purpose: 'BTG' }),
  ];

  it('returns what the first release returned for a read, a search, a write, a revocation and an emergency', () => {
    const recorded = new URL('../../fixtures/released/0.1.0/audit-events.ndjson', import.meta.url);
    expect(events.map((event) => JSON.stringify(event))).toEqual(
      readFileSync(recorded, 'utf8').trimEnd().split('\n'),
    );
  });

  it('returns events that encodeResource accepts', () => {
    for (const event of events)
      expect(JSON.parse(new TextDecoder().decode(encodeResource(event)))).toEqual(event);
  });
});

describe('flagsOf', () => {
  const HIGH = ['abnormal', 'high'];
  const LOW = ['abnormal', 'low'];
  const measured = (loinc: string, value: number, code: string) => ({
    code: { coding: [{ system: LOINC, code: loinc }] },
    valueQuantity: { value, system: UCUM, code },
  });
  const pulse = (value: number, more: object = {}) => ({ ...measured('8867-4', value, '/min'), ...more });
  const interpreted = (code: string) => ({ interpretation: [{ coding: [{ code }] }] });

  it.each([
    [49, LOW],
    [50, []],
    [100, []],
    [101, HIGH],
  ])('flags a heart rate of %i against the adult range', (value, flags) => {
    expect(flagsOf(pulse(value))).toEqual(flags);
  });

  it('converts the unit, and returns no flag if the unit is incompatible', () => {
    expect(flagsOf(measured('8310-5', 103, '[degF]'))).toEqual(HIGH);
    expect(flagsOf(measured('8310-5', 98.6, '[degF]'))).toEqual([]);
    expect(flagsOf(measured('8867-4', 300, '/h'))).toEqual([]);
  });

  it('prefers the reference range to the adult range, and the interpretation to both', () => {
    const referenceRange = [{ low: { value: 60 }, high: { value: 120 } }];
    expect(flagsOf(pulse(110, { referenceRange }))).toEqual([]);
    expect(flagsOf(pulse(55, { referenceRange }))).toEqual(LOW);
    expect(flagsOf(pulse(180, { referenceRange, ...interpreted('N') }))).toEqual([]);
    expect(flagsOf(pulse(80, interpreted('HH')))).toEqual(HIGH);
    expect(flagsOf(pulse(80, interpreted('AA')))).toEqual(['abnormal']);
  });

  it('ignores several reference ranges, and a range in another unit', () => {
    expect(
      flagsOf(pulse(99, { referenceRange: [{ high: { value: 90 } }, { high: { value: 95 } }] })),
    ).toEqual([]);
    expect(flagsOf(pulse(99, { referenceRange: [{ high: { value: 1, code: 'Hz' } }] }))).toEqual([]);
  });

  it('includes the components, and lists each flag once', () => {
    const component = [measured('8480-6', 190, 'mm[Hg]'), measured('8462-4', 40, 'mm[Hg]')];
    expect(flagsOf({ component })).toEqual(['abnormal', 'high', 'low']);
  });

  it.each([null, undefined, 'high', {}])('returns no flag for %j', (value) => {
    expect(flagsOf(value)).toEqual([]);
  });
});

it('flags a value whose trailing zero a reader has kept', () => {
  const result = { valueQuantity: { value: '7.0' }, referenceRange: [{ high: { value: '5.0' } }] };
  expect(flagsOf(result)).toEqual(['abnormal', 'high']);
});
