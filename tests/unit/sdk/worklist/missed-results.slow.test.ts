/** The program of the upgrade page, on results that release 0.9.0 stored. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { HOUR_MS } from '#base';
import { toHex, utf8 } from '#crypto';
import { LOINC, UCUM } from '#client/clinical';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient, releasedSdk } from '../../../support/released-programs.ts';

/** Loads the example beside a package that stands for the sources. */
async function loadExample() {
  const folder = mkdtempSync(join(tmpdir(), 'phr-missed-results-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'node_modules/phr-mesh'), { recursive: true });
  writeFileSync(join(folder, 'node_modules/phr-mesh/package.json'), '{"exports":"./index.mjs"}');
  const sources = new URL('../../../../client/checked/index.ts', import.meta.url).href;
  writeFileSync(join(folder, 'node_modules/phr-mesh/index.mjs'), `export * from '${sources}';`);
  cpSync(new URL('../../../../examples/missed-results.ts', import.meta.url), join(folder, 'example.mts'));
  return await import(pathToFileURL(join(folder, 'example.mts')).href);
}

it('names each result and report that 0.9.0 kept off the worklist, and nothing that is normal or listed', async () => {
  using world = await World.open();
  await world.assign('alice');
  const { patient } = world;
  const event = { status: 'final', effectiveDateTime: new Date(world.now - HOUR_MS).toISOString() };
  const quantity = (text: string) => ({
    value: text.endsWith('.0') ? JSON.rawJSON(text) : Number(text),
    system: UCUM,
    code: 'mmol/L',
  });
  const potassium = (value: string, high: string) => ({
    ...event,
    resourceType: 'Observation',
    category: [{ coding: [{ code: 'laboratory' }] }],
    code: { coding: [{ system: LOINC, code: '2823-3' }] },
    valueQuantity: quantity(value),
    referenceRange: [{ low: quantity('3.5'), high: quantity(high) }],
  });
  const histology = {
    ...event,
    resourceType: 'DiagnosticReport',
    category: [{ coding: [{ code: 'SP' }] }],
    code: { text: 'Histology' },
    conclusion: 'Invasive carcinoma',
  };
  const missed = [potassium('5.6', '5.0'), potassium('7.1', '999'), histology];
  const others = [potassium('4.2', '5.1'), potassium('5.7', '5.1')];
  // That release's FHIR server derived the keywords from such raw numbers.
  const { sdk } = await releasedSdk('0.9.0');
  const records = [...missed, ...others].map((one) =>
    sdk.resourceRecord(one, { bytes: utf8(JSON.stringify(one)) }),
  );
  await (await releasedClient('0.9.0', world, 'alice')).records.upload({ patient, records });

  const alice = await world.fresh('alice');
  expect((await alice.alerts.toReview({ patient })).hits).toHaveLength(1);
  const { missedResults } = await loadExample();
  const lines = await Array.fromAsync(missedResults(alice, 0));
  expect(lines.map((line) => line.split('  ')[1]).toSorted()).toEqual([
    'abnormal',
    'check its range',
    'in words',
  ]);
  expect(lines[0]).toContain(`/doctor/patients/${toHex(patient)}/records/`);
  expect(await Array.fromAsync(missedResults(alice, world.now + HOUR_MS))).toEqual([]);
});
