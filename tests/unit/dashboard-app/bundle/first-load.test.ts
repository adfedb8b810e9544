import { beforeAll, describe, expect, it } from 'vitest';
import { LOADED_TOGETHER } from '../../../../dashboard/build-chunks.ts';
import { ensureBuilt } from '../../../../dashboard/build.ts';
import {
  BACKGROUND_BYTES_MAX,
  BACKGROUND_SOURCES,
  BundleGraph,
  DOCTOR_FILES_MAX,
  HOME_BYTES_MAX,
  HOME_LATER_SOURCES,
  HOME_SOURCES,
  START_SOURCES,
  WORKER_SOURCE,
} from './bundle-graph.ts';

const PASSWORD_LIST = 'dashboard/app/pages/public/passphrase-blocklist.ts';

let path: BundleGraph;
beforeAll(async () => {
  await ensureBuilt();
  path = new BundleGraph();
});

const bytesFor = (sources: readonly string[]): number =>
  path.pageBytes + path.bytesOf(path.filesFor(sources));

describe('the first load', () => {
  it('stays within the budget up to the patient’s home page', () => {
    expect(bytesFor(HOME_SOURCES)).toBeLessThanOrEqual(HOME_BYTES_MAX);
    // Control: adding a large module does exceed the budget.
    expect(bytesFor([...HOME_SOURCES, PASSWORD_LIST])).toBeGreaterThan(HOME_BYTES_MAX);
  });

  it('is followed by the WebAssembly, which has a budget of its own', () => {
    const added = bytesFor([...HOME_SOURCES, ...BACKGROUND_SOURCES]) - bytesFor(HOME_SOURCES);
    expect(added).toBeLessThanOrEqual(BACKGROUND_BYTES_MAX);
  });

  it('is followed by few files after a doctor’s sign-in', () => {
    const start = path.filesFor([...START_SOURCES, WORKER_SOURCE]);
    const listed = Object.values(LOADED_TOGETHER)
      .flat()
      .map((end) => path.sourceEnding(end));
    const all = path.filesFor([...listed, ...BACKGROUND_SOURCES, 'dashboard/app/i18n/catalogue-en-staff.ts']);
    expect(all.difference(start).size).toBeLessThanOrEqual(DOCTOR_FILES_MAX);
  });

  it('is followed by no clinician’s script on a patient’s home page', () => {
    const files = [...path.filesFor(HOME_LATER_SOURCES)];
    expect(files.filter((name) => /\/(?:clinician|sharing)\./.test(name))).toEqual([]);
  });

  it('includes no cryptography on the start page', () => {
    const sources = [...path.sourcesIn(path.filesFor(START_SOURCES))];
    expect(sources.filter((source) => source.includes('@noble/'))).toEqual([]);
  });

  it.each([
    PASSWORD_LIST,
    ...HOME_LATER_SOURCES,
    ...BACKGROUND_SOURCES,
    'dashboard/app/design/plot/plot-canvas.tsx',
    'dashboard/app/i18n/catalogue-ar.ts',
    'dashboard/app/i18n/pseudo-locale.ts',
    'dashboard/app/i18n/catalogue-en-staff.ts',
    'dashboard/app/worker/staff-calls.ts',
    'dashboard/app/worker/alerts/worklist.ts',
    'client/sdk/teamwork/worklist/care-index.ts',
    'consensus/ledger/execute.ts',
    'consensus/ledger/rules/people/person.ts',
    'client/sdk/lifecycle/key-rotation/recovery-deposit.ts',
    'client/sdk/records/audit/audit-file.ts',
    'client/sdk/chart/export/export.ts',
    'client/sdk/chart/import/undo.ts',
    'client/sdk/records/sharing/grant-issuer.ts',
    'client/sdk/reading/checkpoint/upkeep.ts',
    'client/sdk/reading/emergency/summary-composer.ts',
    'client/clinical/import/open-records.ts',
    'dashboard/app/shell/restart-report.tsx',
    'docs/PATIENTS.md',
    'node_modules/lean-qr/index.mjs',
  ])('leaves out %s, which is loaded on demand', (source) => {
    // `filesFor` throws for a source that is not in the build, so a rename cannot make this pass.
    expect(path.filesFor([source]).size).toBeGreaterThan(0);
    expect(path.sourcesIn(path.filesFor(HOME_SOURCES))).not.toContain(source);
  });
});
