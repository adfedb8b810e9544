import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { REPORT_RECORDS_MAX } from '#consensus/ledger';
import type { CallOptions, PhrClient, Progress } from '#client/sdk';
import { CATEGORIES } from '#client/clinical';
import { FileSpool } from '../../../cli/commands/export/spool.ts';
import { CLINIC_MONTHS as months, openClinic, wearableReadings, type Clinic } from '../sdk/support/clinic.ts';
import { runExportIn } from './run-export.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-export-'));
afterAll(() => rmSync(folder, { recursive: true }));
let clinic: Clinic;
beforeAll(async () => {
  clinic = await openClinic();
  await clinic.maria.records.upload({ patient: clinic.maria.keys.id, records: wearableReadings(140) });
});

async function bundleBy(client: PhrClient, options: CallOptions = {}) {
  const parts: Uint8Array[] = [];
  const write = (bytes: Uint8Array): void => void parts.push(bytes);
  const run = { client, format: 'bundle', patient: clinic.maria.keys.id, months, timeMs: 0 } as const;
  const report = await runExportIn(folder, { ...run, options, write });
  return { report, text: Buffer.concat(parts).toString() };
}

describe('resuming an export', () => {
  /** Simulates Ctrl-C after this many records. */
  const brokenAt = async (client: PhrClient, count: number): Promise<void> => {
    const stop = new AbortController();
    const onProgress = ({ what, done }: Progress): void =>
      void (what === 'opened' && done >= count && stop.abort());
    await expect(bundleBy(client, { signal: stop.signal, onProgress })).rejects.toThrow(/abort/);
  };

  it('leaves no plaintext when interrupted, and on resuming decrypts only the remaining records and produces the same file', async () => {
    const { maria, alice } = clinic;
    const whole = await bundleBy(alice);
    for (const count of [1, REPORT_RECORDS_MAX + 1, 2 * REPORT_RECORDS_MAX + 1]) await brokenAt(alice, count);
    expect(readFileSync(join(folder, 'spool'), 'latin1')).not.toMatch(/Observation|resourceType|fhir/);
    const { length } = (await maria.audit.whoHasSeen(maria.keys.id)).lines;
    expect(await bundleBy(alice)).toEqual(whole);
    const lines = (await maria.audit.whoHasSeen(maria.keys.id)).lines.slice(length);
    const named = (wanted) => lines.flatMap(({ action, records }) => (action === wanted ? records : []));
    expect(named('export')).toHaveLength(whole.report.records);
    expect(named('open')).toHaveLength(whole.report.records - 2 * REPORT_RECORDS_MAX);
  });

  it('omits records that were erased while the export was interrupted', async () => {
    const { maria } = clinic;
    const patient = maria.keys.id;
    await brokenAt(maria, REPORT_RECORDS_MAX + 1);
    const { hits } = await maria.records.search({ patient, categories: CATEGORIES, keywords: '*', months });
    const [first] = hits;
    await clinic.network.client(maria.keys).erasure.erase(patient, [first!.recordId]);
    const goneOn = await bundleBy(clinic.network.client(maria.keys));
    expect(goneOn.report.records).toBe(hits.length - 1);
    expect(goneOn).toEqual(await bundleBy(maria));
  });

  it('ignores the spool of another person or grant, and refuses a spool that is in use or damaged', () => {
    const { maria, alice } = clinic;
    const file = join(folder, 'other spool');
    const large = new Uint8Array(600_000).fill(7);
    const found = (keys: typeof maria.keys, grant?: Uint8Array): number | undefined => {
      const spool = new FileSpool(file, keys, grant);
      try {
        return spool.get('name')?.length;
      } finally {
        spool.close({ isKept: true });
      }
    };
    const spool = new FileSpool(file, maria.keys);
    spool.put([['name', large]]);
    expect(() => found(maria.keys)).toThrow(/another export to this path is running/);
    spool.close({ isKept: true });
    expect([found(maria.keys), found(alice.keys), found(maria.keys, large.slice(0, 32))]).toEqual([
      large.length,
      undefined,
      undefined,
    ]);
    writeFileSync(file, readFileSync(file).fill(0, 300_000, 300_100));
    expect(() => found(maria.keys)).toThrow(/damaged: delete it/);
    writeFileSync(file, 'something else');
    expect(() => found(maria.keys)).toThrow(/damaged: delete it/);
  });
});
