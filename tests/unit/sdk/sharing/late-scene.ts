/** Maria, her doctor Alice and two colleagues, for entries that arrive after a share. */
import type { Chart } from '#client/sdk';
import {
  defaultShare,
  presetScope,
  toShareInput,
  type PresetName,
  type ShareValues,
} from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';

const coded = (system: string, code: string) => ({ coding: [{ system, code }] });

export const ago = (days: number): string => new Date(Date.now() - days * DAY_MS).toISOString();

export const clinicalStatus = (code: string) => ({ clinicalStatus: { coding: [{ code }] } });

export const statement = (text: string, status: string, start: string, end?: string) => ({
  resourceType: 'MedicationStatement',
  status,
  medicationCodeableConcept: { text },
  effectivePeriod: { start, end },
});

export const result = (text: string, effectiveDateTime: string, category = 'laboratory', loinc?: string) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [coded('http://terminology.hl7.org/CodeSystem/observation-category', category)],
  code: { ...(loinc && coded('http://loinc.org', loinc)), text },
  valueString: 'Present',
  effectiveDateTime,
});

let imported = 0;

export const bundleOf = (...resources: { resourceType: string; id?: string }[]) => ({
  resourceType: 'Bundle',
  type: 'collection',
  entry: resources
    .map((one) => ({ id: `r${++imported}`, ...one }))
    .map((resource) => ({
      fullUrl: `https://example.org/fhir/${resource.resourceType}/${resource.id}`,
      resource,
    })),
});

/** Everything that a chart's search returns, as text. */
export const textIn = async (chart: Chart): Promise<string> =>
  JSON.stringify((await chart.search()).entries.map(({ resource }) => resource));

export async function openLateScene(day = '2027-03-10') {
  const world = await World.open();
  world.wait((Date.parse(`${day}T12:00:00Z`) - world.now) / DAY_MS);
  await world.assign('alice');
  const { patient } = world;
  const [maria, alice] = [(await world.as('pat')).chart(), (await world.as('alice')).chart({ patient })];
  return {
    world,
    patient,
    maria,
    alice,
    /** The chart on a new device that runs release 0.5.0. */
    released: async (name: string, grant?: Uint8Array) =>
      (await releasedClient('0.5.0', world, name)).chart(grant ? { grant } : { patient }),
    /** Shares as the form does. */
    async share(
      preset: PresetName,
      {
        to = 'bob',
        by = alice,
        ...changes
      }: Partial<Omit<ShareValues, 'to'>> & { to?: string; by?: Chart } = {},
    ) {
      const values = { ...defaultShare(world.now), ...presetScope(preset, world.now), ...changes };
      const { message: _, ...input } = toShareInput(values, undefined, world.now);
      const { grant } = await by.share({ ...input, delegate: await world.id(to) });
      return { grant, chart: (await world.as(to)).chart({ grant }) };
    },
    /** The number of blocks that an action commits. */
    async blocksOf(action: () => Promise<unknown>): Promise<number> {
      const before = world.network.height;
      await action();
      return world.network.height - before;
    },
    [Symbol.dispose]: () => world[Symbol.dispose](),
  };
}
