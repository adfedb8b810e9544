import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { deviceAnswer } from '#client/sdk';
import { ENROLLED_SCOPES, EnrolledAccount, FhirRouter } from '#servers/fhir';
import { NOVEMBER, openClinic, type Clinic } from '../../sdk/support/clinic.ts';
import { createRouterCaller, createTestRouter } from './router-fixture.ts';

const CATEGORY = { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' };

async function enrolledRouter({ network, maria }: Clinic): Promise<FhirRouter> {
  const [keys, patient] = [network.person('laboratory system'), maria.keys.id];
  const answer = deviceAnswer(network.backend, { chainId: maria.chainId, patient }, keys);
  await maria.care.enrolDevice({ ...answer, categories: ['laboratory'], months: [NOVEMBER] });
  const account = new EnrolledAccount([{ number: 'mrn-7', patient, client: network.client(keys) }]);
  return new FhirRouter({ account, scopes: ENROLLED_SCOPES, version: '1', onFailure: () => undefined });
}

describe('a FHIR server that keeps running through an agreed network restart', () => {
  it.each([
    ['a doctor', async ({ alice }: Clinic) => createTestRouter(alice)],
    ['an enrolled system', enrolledRouter],
  ])('stores rolled-back or lost resources again exactly once, as %s', async (_, open) => {
    const clinic = await openClinic();
    const { network, maria } = clinic;
    const patient = maria.keys.id;
    const call = createRouterCaller(await open(clinic));
    const send = async (...texts: string[]): Promise<number[]> => {
      const statuses: number[] = [];
      for (const text of texts) {
        const subject = { reference: `Patient/${toHex(patient)}` };
        const body = {
          resourceType: 'Observation',
          status: 'final',
          category: [{ coding: [CATEGORY] }],
          code: { text },
          subject,
          effectiveDateTime: '2026-11-20',
        };
        statuses.push((await call('POST', 'Observation', { body })).status);
      }
      return statuses;
    };
    const search = async () =>
      (await maria.records.search({ patient, categories: ['laboratory'], keywords: '*' })).hits;
    await send('stranded');
    const [stranded] = await search();
    await send('kept');
    network.blocks.delete(stranded!.header.toString());
    const restore = network.backUp();
    await send('undone');
    restore();
    expect(await send('kept', 'stranded', 'undone')).toEqual([200, 201, 201]);
    expect(await send('kept', 'stranded', 'undone')).toEqual([200, 200, 200]);
    expect((await maria.records.openAvailable(await search())).records).toHaveLength(3);
  });
});
