/** A practice of small charts, for a recall of its diabetic patients. */
import { DAY_MS } from '#base';
import { resourceRecord } from '#client/sdk';
import { World } from '../../../sim/lifetimes/world.ts';
import { coded, observation, part } from '../../clinical/results.ts';
import type { RealisticWorld } from './realistic-world.ts';

/** One patient in ten has diabetes, and half of those are due. */
export const DIABETIC_EVERY = 10;

export const condition = (code: string) => ({
  resourceType: 'Condition',
  code: coded('http://hl7.org/fhir/sid/icd-10', code),
});

/** `gp` writes the charts. Her `partner` has never listed them. */
export async function buildRecallPractice(charts: number): Promise<RealisticWorld> {
  using world = await World.open();
  const gp = await world.as('gp');
  const team = await world.team('practice');
  const patients: Uint8Array[] = [];
  const a1c = (value: number, days: number) =>
    observation(part('59261-8', [value, 'mmol/mol']), {
      effectiveDateTime: new Date(world.now - days * DAY_MS).toISOString(),
    });

  for (let i = 0; i < charts; i += 1) {
    const profile = { given: 'Pat', family: `Family${i}`, birthDate: '1961-04-12', contact: '555 0100' };
    const { patient } = await gp.cards.enrol({ profile, team, emergency: false, identifiers: [] });
    const diagnosis = condition(i % DIABETIC_EVERY === 0 ? 'E11.9' : 'I10');
    const resources = [diagnosis, a1c(50, 300), a1c(i % (2 * DIABETIC_EVERY) === 0 ? 70 : 50, 100)];
    await gp.records.upload({ patient, records: resources.map((one) => resourceRecord(one)) });
    patients.push(patient);
    world.network.requests.length = 0;
  }
  return { network: world.network, ward: team, patients };
}
