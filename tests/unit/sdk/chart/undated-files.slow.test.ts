/** Files that name no server, and neither date nor number their versions. */
import { describe, expect, it } from 'vitest';
import type { Chart } from '#client/sdk';
import { toHex } from '#crypto';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { openClinic } from '../support/clinic.ts';

const file = (name: string, ...resources: object[]): File =>
  new File(
    [
      JSON.stringify({
        resourceType: 'Bundle',
        type: 'collection',
        entry: resources.map((resource) => ({ resource })),
      }),
    ],
    name,
  );
const linesOf = async (chart: Chart, section: string): Promise<string> =>
  String((await chart.keyInformation()).sections.find(({ id }) => id === section)?.lines);

describe('a return to an earlier state', () => {
  const latex = (code: string) => ({
    resourceType: 'AllergyIntolerance',
    id: '0b7c2a52-5d0e-4c57-9a43-1f6a3c7e9d10',
    code: { text: 'Latex' },
    clinicalStatus: { coding: [{ code }] },
  });
  const [active, resolved] = [latex('active'), latex('resolved')];

  it('is shown beside the later state if a new file has it, until the source says something new', async () => {
    const { maria } = await openClinic();
    const chart = maria.chart();
    for (const one of [file('1.json', active), file('2.json', active), file('3.json', resolved)])
      await chart.import(one);
    for (const name of ['1.json', '2.json'])
      expect(await chart.import(file(name, active))).toMatchObject({
        stored: 0,
        rejected: 0,
        skipped: [{ code: 'earlier-state', about: { qualifier: 'Latex' } }],
      });
    expect(await linesOf(chart, 'allergies')).not.toContain('Latex');
    expect(await chart.import(file('4.json', active))).toMatchObject({ stored: 1 });
    expect(await linesOf(chart, 'allergies')).toMatch(/Latex.*check which applies/);
    expect(await maria.chart().import(file('5.json', active))).toMatchObject({ stored: 0 });
    await chart.import(file('6.json', { ...active, criticality: 'high' }));
    expect(await linesOf(chart, 'allergies')).not.toContain('check which applies');
  });

  it.each([
    [[active, resolved, active], /Latex.*check which applies/],
    [[active, active, resolved], /^(?!.*Latex)/],
  ])('follows the order of the files in a folder', async (states, shown) => {
    const chart = (await openClinic()).maria.chart();
    const files = states.map((state, i) => ({ path: `${i}.json`, file: file(`${i}.json`, state) }));
    await chart.import({ files });
    expect(await linesOf(chart, 'allergies')).toMatch(shown);
    expect(await chart.import({ files })).toMatchObject({ stored: 0 });
  });

  it('is noticed in a file that is overwritten each night, and undoes no change that was made here', async () => {
    const { maria, alice } = await openClinic();
    const chart = alice.chart({ patient: maria.keys.id });
    const lines: string[] = [];
    const journal = { read: () => lines, append: (more: readonly string[]) => void lines.push(...more) };
    const egg = { ...active, id: 'egg', code: { text: 'Egg' } };
    for (const state of [active, resolved]) await chart.import(file('nightly.json', state, egg), { journal });
    await chart.resolve((await chart.search({ text: 'egg' })).entries[0]);
    await chart.import(file('nightly.json', active, egg), { journal });
    expect(await linesOf(chart, 'allergies')).toMatch(/^(?!.*Egg).*Latex.*check which applies/);
  });
});

it.each([undefined, '0.10.0'] as const)(
  'keeps equal prescriptions apart whose files name different drugs, and stores neither twice (first by %s)',
  async (release) => {
    const { network, maria } = await openClinic();
    const chart = maria.chart();
    const request = {
      resourceType: 'MedicationRequest',
      id: '1',
      status: 'active',
      medicationReference: { reference: 'Medication/1' },
    };
    const prescribing = (name: string, code: object): File =>
      file(name, request, { resourceType: 'Medication', id: '1', code });
    const first = release ? (await releasedClientOf(release, network, maria.keys)).chart() : chart;
    await first.import(prescribing('first.json', { text: 'Warfarin' }));
    for (const name of ['Warfarin', 'Lithium', 'Warfarin', 'Lithium'])
      await chart.import(prescribing(`${name}.json`, { text: name }));
    await chart.import(
      prescribing('coded.json', { text: 'Lithium', coding: [{ system: 'urn:drugs', code: '7' }] }),
    );
    expect((await chart.search({ type: 'MedicationRequest' })).entries).toHaveLength(2);
    expect(await linesOf(chart, 'drugs')).toMatch(/^(?=.*Warfarin)(?=.*Lithium)/);
  },
);

it('hides an older version behind a correction that names the patient by her id, but not another day’s result', async () => {
  const { maria } = await openClinic();
  const chart = maria.chart();
  const result = (versionId: string, value: number, more = {}) => ({
    resourceType: 'Observation',
    id: '1',
    meta: { versionId },
    status: 'final',
    code: { text: 'Ferritin' },
    subject: { reference: 'Patient/p1' },
    effectiveDateTime: '2026-03-01',
    valueQuantity: { value },
    ...more,
  });
  await chart.import(file('a.json', result('1', 10)));
  await chart.import(file('b.json', result('2', 20)));
  const [entry] = (await chart.search({ type: 'Observation' })).entries;
  await chart.update(entry, result('2', 30, { subject: { reference: `Patient/${toHex(maria.keys.id)}` } }));
  await chart.import(
    file('c.json', result('1', 40, { subject: { reference: 'Patient/x' }, effectiveDateTime: '2026-03-05' })),
  );
  const { entries } = await chart.search({ type: 'Observation' });
  expect(entries.map(({ resource }) => resource['valueQuantity'].value).toSorted((a, b) => a - b)).toEqual([
    30, 40,
  ]);
});

it.each(['all.ndjson', 'all.json'])(
  'reads %s that was joined from files with byte order marks',
  async (name) => {
    const chart = (await openClinic()).maria.chart();
    const lines = ['Latex', 'Egg'].map(
      (text) => `\uFEFF${JSON.stringify({ resourceType: 'AllergyIntolerance', code: { text } })}\r\n`,
    );
    expect(await chart.import(new File(lines, name))).toMatchObject({ stored: 2, rejected: 0 });
  },
);
