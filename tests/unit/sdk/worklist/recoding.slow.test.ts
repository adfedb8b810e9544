/** Results that were stored under a local code whose mapping the institution has since corrected. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '#base';
import { Options } from '#cli';
import { toHex } from '#crypto';
import { parseLocalCodes } from '#client/clinical';
import { recodeAfterChange } from '../../../../cli/commands/fhir/changed-codes.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { coded, range, result } from '../../clinical/results.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { openClinic } from '../support/clinic.ts';

const [SERUM, URINE] = ['2823-3', '2828-2'];

afterEach(() => void vi.useRealTimers());

/** A serum potassium of 4.1, and two later ones from urine: one before its code was mapped to serum, and one after. */
async function openLaboratory() {
  const { network, maria, alice } = await openClinic();
  vi.setSystemTime(network.timeMs);
  const patient = maria.keys.id;
  const writer = (loinc: string | null, system = 'urn:lab') => {
    const file = { version: 1, sources: [{ system, codes: [{ code: 'KU', loinc }] }] };
    return network.client(alice.keys, { localCodes: parseLocalCodes(JSON.stringify(file)) });
  };
  const store = (loinc: string | null, code: string | object, value: number, days: number) => {
    const effectiveDateTime = new Date(network.timeMs - days * DAY_MS).toISOString();
    const resource = result(code, [value, 'mmol/L'], range('3.5-5.1'), { effectiveDateTime });
    return writer(loinc).chart({ patient }).create(resource);
  };
  await store(null, SERUM, 4.1, 3);
  await store(null, coded('urn:lab', 'KU', 'K spot'), 4.6, 2);
  const mapped = await store(SERUM, coded('urn:lab', 'KU', 'K spot'), 4.9, 1);
  return {
    patient,
    writer,
    correct: () =>
      maria.chart().update(mapped.recordId, result(coded('urn:lab', 'KU', 'K spot'), [4.8, 'mmol/L'])),
    /** The latest value of each test, with the one before it. */
    async latest(): Promise<string[][]> {
      const page = fakeWorkerContext(network.client(alice.keys), 'doctor');
      const { results } = await recordCalls['record.getLatestMeasurements'](page, {
        patient: toHex(patient),
      });
      return results.map(({ value, previous }) => JSON.stringify([value, previous?.value]).match(/4\.\d/g)!);
    },
    waiting: async () => (await network.client(alice.keys).alerts.toReview({ patient })).hits.length,
  };
}

it.each([
  [null, [['4.9', '4.6'], ['4.1']]],
  [URINE, [['4.9', '4.6'], ['4.1']]],
])('leave the wrong trend when the mapping becomes %s, and stay in the inbox once', async (loinc, shown) => {
  const { patient, writer, latest, waiting } = await openLaboratory();
  expect(await latest()).toEqual([['4.9', '4.6']]);
  const query = { loinc: [SERUM] };
  // Another institution's file says nothing about this code.
  expect(await writer(null, 'urn:other').worklist.recodeResults(query)).toMatchObject({ recoded: 0 });

  const corrected = writer(loinc);
  expect(await corrected.worklist.recodeResults(query)).toEqual({ patients: 1, recoded: 1, unchecked: [] });
  expect([await latest(), await waiting()]).toEqual([shown, 3]);
  const { entries } = await corrected.chart({ patient }).search({ text: `loinc:${SERUM}` });
  expect(entries).toHaveLength(1);
  expect(await corrected.worklist.recodeResults(query)).toMatchObject({ recoded: 0 });
});

it('leave their chart unchecked while a patient’s correction keeps one from being recoded', async () => {
  const { patient, writer, correct } = await openLaboratory();
  await correct();
  const { unchecked } = await writer(null).worklist.recodeResults({ loinc: [SERUM] });
  expect(unchecked).toEqual([{ patient, code: 'incomplete' }]);
});

it('are recoded by a server that starts with the changed file, once', async () => {
  const { writer, latest } = await openLaboratory();
  const stateDir = mkdtempSync(join(tmpdir(), 'phr-recoding-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  const err = vi.fn();
  const context = {
    options: new Options({}, '.'),
    io: { stateDir, err, signal: new AbortController().signal },
  };
  for (const loinc of [SERUM, SERUM, null, null]) await recodeAfterChange(writer(loinc), context);
  expect(err.mock.calls).toEqual([[expect.stringMatching(/results-recoded.*"recoded":1/)]]);
  expect(await latest()).toHaveLength(2);
});
