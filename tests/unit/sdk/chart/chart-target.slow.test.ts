/** Which chart `client.chart` opens, and what a delegate may do with it. */
import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { openClinic } from '../support/clinic.ts';

const { network, maria, bob } = await openClinic();
const patient = maria.keys.id;
const LATEX = { resourceType: 'AllergyIntolerance', code: { text: 'Latex' } };
const entry = await maria.chart().create(LATEX);

it.each([
  ['withOtherShares needs a grant', { patient, withOtherShares: true }],
  ['give one of', { patient, emergency: patient }],
  ['give one of', { patientId: patient }],
  ['grant must be an id', { grant: patient.subarray(1) }],
])('refuses a target with "%s"', (message, target) => {
  expect(() => maria.chart(target)).toThrow(message);
});

it('writes nothing under an unknown emergency', async () => {
  await expect(maria.chart({ emergency: patient }).create(LATEX)).rejects.toMatchObject({
    code: 'not-found',
    facts: { what: 'emergency' },
  });
});

it('lets a delegate only read, and only until the share ends', async () => {
  const terms = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: network.timeMs + DAY_MS };
  const { grant } = await maria.chart().share(terms);
  const chart = bob.chart({ grant });
  expect((await chart.search()).entries).toHaveLength(1);
  for (const change of [() => chart.update(entry, LATEX), () => chart.withhold(entry)])
    await expect(change()).rejects.toMatchObject({ reason: 'read-only' });
  await maria.chart().revoke(grant);
  await expect(chart.search()).rejects.toMatchObject({ reason: 'share-over' });
});
