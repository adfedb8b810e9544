import { beforeAll, describe, expect, it, vi } from 'vitest';
import { shareWithBob, writeUnderLostKey } from '../../sdk/support/search-gaps.ts';
import {
  catchFhirError,
  createRouterCaller,
  createTestRouter,
  fhirUploadRecord,
  openFhirFixture,
  responseResources,
  type FhirFixture,
  type FhirTestResponse,
} from './router-fixture.ts';

const allergy = (text: string) =>
  fhirUploadRecord({ resourceType: 'AllergyIntolerance', code: { text }, recordedDate: '2026-11-02' });
const tagsOf = ({ body }: FhirTestResponse) => body.meta.tag?.map(({ code }) => code);
const warningsOf = (answer: FhirTestResponse) =>
  responseResources(answer).filter(({ resourceType }) => resourceType === 'OperationOutcome');

/** The lines of the files that the manifest of a bulk export lists under `error`. */
async function exportErrors(fixture: FhirFixture): Promise<unknown[]> {
  const headers = { prefer: 'respond-async' };
  const begun = await fixture.call('GET', 'Patient/$export?_type=AllergyIntolerance', { headers });
  const manifest = await vi.waitFor(async () => {
    const answer = await fixture.call('GET', begun.headers['content-location']!);
    expect(answer.status).toBe(200);
    return JSON.parse(answer.text) as { output: { type: string }[]; error: { url: string }[] };
  });
  expect(manifest.output.map(({ type }) => type)).toEqual(['AllergyIntolerance']);
  const files = await Promise.all(manifest.error.map(({ url }) => fixture.call('GET', url)));
  return files.map(({ text }): unknown => JSON.parse(text));
}

let whole: FhirFixture;
let lacking: FhirFixture;
beforeAll(async () => {
  [whole, lacking] = [await openFhirFixture([allergy('Latex')]), await openFhirFixture([allergy('Latex')])];
  // Make one request first, to check that the server does not serve a stale response afterwards.
  await lacking.call('GET', 'AllergyIntolerance');
  await writeUnderLostKey(lacking, allergy('Penicillin'));
});

describe('a record that the server can only partly decrypt', () => {
  it.each([
    'AllergyIntolerance?patient=ID',
    'AllergyIntolerance?_summary=count',
    'Condition?patient=ID',
    'Observation/$lastn?patient=ID',
    'Patient/ID/$everything',
  ])('tags the response as incomplete and adds a warning: %s', async (path) => {
    const get = (fixture: FhirFixture) => fixture.call('GET', path.replace('ID', fixture.patient));
    const [control, answer] = [await get(whole), await get(lacking)];
    expect([tagsOf(control), warningsOf(control)]).toEqual([['complete'], []]);
    expect(tagsOf(answer)).toEqual(['incomplete']);
    expect(warningsOf(answer)).toMatchObject([{ issue: [{ severity: 'warning' }] }]);
  });

  it('tags the history as incomplete', async () => {
    expect(tagsOf(await whole.call('GET', '_history'))).toEqual(['complete']);
    expect(tagsOf(await lacking.call('GET', '_history'))).toEqual(['incomplete']);
  });

  it('$summary is refused for the record', async () => {
    expect((await whole.call('GET', `Patient/${whole.patient}/$summary`)).status).toBe(200);
    expect((await catchFhirError(lacking.call('GET', `Patient/${lacking.patient}/$summary`))).status).toBe(
      409,
    );
  });

  it('lists the record in an error file of a bulk export', async () => {
    expect(await exportErrors(whole)).toEqual([]);
    expect(await exportErrors(lacking)).toMatchObject([
      { issue: [{ code: 'incomplete', diagnostics: expect.stringContaining(lacking.patient) as string }] },
    ]);
  });
});

describe('a record that is only shared with the account', () => {
  it('does not serve the record, so a share cannot be mistaken for a whole record', async () => {
    await shareWithBob(whole, ['allergy'], '2026-11');
    const call = createRouterCaller(createTestRouter(whole.bob));
    expect((await catchFhirError(call('GET', `Patient/${whole.patient}/$everything`))).status).toBe(404);
    const found = await call('GET', `AllergyIntolerance?patient=${whole.patient}`);
    expect([found.body.total, tagsOf(found)]).toEqual([0, undefined]);
  });
});

it('finds a prescription of DSTU2 under its type in R4', async () => {
  const order = {
    resourceType: 'MedicationOrder',
    status: 'active',
    medicationCodeableConcept: { text: 'Warfarin' },
  };
  const { call, patient } = await openFhirFixture([fhirUploadRecord(order)]);
  for (const query of [`patient=${patient}`, 'status=active']) {
    const found = await call('GET', `MedicationRequest?${query}`);
    expect(tagsOf(found)).toEqual(['complete']);
    expect(responseResources(found)).toMatchObject([
      { ...order, resourceType: 'MedicationRequest', intent: 'order' },
    ]);
    expect((await call('GET', `MedicationRequest/${responseResources(found)[0]!.id}`)).status).toBe(200);
  }
});
