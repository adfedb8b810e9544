import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { FhirRouter, TeamAccount } from '../../../../servers/fhir/index.ts';
import { withPurpose } from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { everyNth } from '../../../tier.ts';
import { createRouterCaller } from '../../servers/fhir/router-fixture.ts';
import { ago, bundleOf, clinicalStatus, openLateScene, statement, textIn } from './late-scene.ts';

const STUDY = { to: 'rosa', ...withPurpose('HRESCH'), includeNew: true };
const BEGUN = '2019-04-02';

const ENTRIES = [
  statement('Warfarin 5 mg tablets', 'active', BEGUN),
  { resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' }, onsetDateTime: BEGUN },
  { resourceType: 'Condition', code: { text: 'Asthma' }, onsetDateTime: BEGUN },
];
const stop = () => ({
  ...statement('Warfarin', 'stopped', BEGUN),
  dateAsserted: ago(1),
  statusReason: [{ text: 'zqbleed' }],
});
const ends = () => [
  stop(),
  { ...ENTRIES[1]!, ...clinicalStatus('resolved'), note: [{ text: 'zqtested' }] },
  {
    ...ENTRIES[2]!,
    ...clinicalStatus('resolved'),
    abatementDateTime: ago(2),
    note: [{ text: 'zqoutgrown' }],
  },
];
const ALL = ['zqbleed', 'zqoutgrown', 'zqtested'];

const endsIn = async (chart): Promise<string[]> => (await textIn(chart)).match(/zq\w+/g)?.toSorted() ?? [];

/** The entries were entered over a year ago, so only a share with current entries has them. */
async function openScene() {
  const scene = await openLateScene();
  for (const entry of ENTRIES) await scene.alice.create(entry);
  scene.world.wait(400);
  return scene;
}
type Scene = Awaited<ReturnType<typeof openScene>>;

/** Sends resources through the FHIR server of a ward's nurse, who may write but not share. */
async function post(
  { world, patient }: Scene,
  resources: readonly { resourceType: string }[],
): Promise<void> {
  await world.refer('alice', 'ward');
  const onFailure = (error: unknown) => expect.unreachable(String(error));
  const account = new TeamAccount(await world.fresh('night'), { file: ':memory:', onFailure });
  const router = new FhirRouter({ version: '1', account, onFailure });
  const subject = { reference: `Patient/${toHex(patient)}` };
  for (const resource of resources) {
    const body = {
      ...resource,
      [resource.resourceType === 'AllergyIntolerance' ? 'patient' : 'subject']: subject,
    };
    expect((await createRouterCaller(router)('POST', resource.resourceType, { body })).status).toBe(201);
  }
  await router.close();
}

describe('the end of a medicine, allergy or condition', () => {
  it.each<[string, (scene: Scene, treating) => Promise<unknown>]>(
    everyNth(2, [
      ['an import', ({ maria }) => maria.import(bundleOf(...ends()))],
      [
        'a treating colleague',
        (_, treating) =>
          Array.fromAsync(ends(), (end) => treating.create({ ...end, dateAsserted: undefined })),
      ],
      ['a FHIR server', (scene) => post(scene, ends())],
      [
        'an import by 0.5.0 and a repair',
        async ({ released, maria }) => {
          await (await released('pat')).import(bundleOf(...ends()));
          await maria.repairShares();
        },
      ],
    ]),
  )('reaches exactly those who see the entry, through %s', async (_, write) => {
    using scene = await openScene();
    const { share, released, maria } = scene;
    const by = await released('alice');
    const seeing = [
      await share('cover', { by }),
      await share('opinion', { by, to: 'erik' }),
      await share('opinion', { ...STUDY, by: maria }),
    ];
    const others = [
      await share('opinion', { to: 'carl', includeCurrent: false }),
      await share('opinion', { ...STUDY, by: maria, includeCurrent: false }),
    ];
    await write(scene, seeing[0]!.chart);
    for (const { chart } of seeing) expect(await endsIn(chart)).toEqual(ALL);
    const { sections } = await seeing[0]!.chart.keyInformation();
    expect(sections.find(({ id }) => id === 'drugs')?.lines.join()).toContain('Warfarin');
    expect(JSON.stringify(sections.map(({ lines }) => lines))).toContain('zqbleed');

    await maria.repairShares();
    expect(await endsIn(seeing[1]!.chart)).toEqual(ALL);
    others.push(await share('opinion', { by, to: 'carl', includeCurrent: false }));
    for (const { chart } of others) expect(await endsIn(chart)).toEqual([]);
  });

  it('comes with its entry into a later share', async () => {
    using scene = await openScene();
    const { maria, share } = scene;
    await maria.import(bundleOf(...ends()));
    const { chart } = await share('opinion');
    expect(await endsIn(chart)).toEqual(ALL);
  });

  it('stays in a share from the first record up to its own date', async () => {
    using scene = await openScene();
    const { world, maria, share } = scene;
    await share('opinion');
    await maria.import(bundleOf(stop()));
    const erik = await world.as('erik');
    const scope = { categories: ['medication'], months: ['2020-01'], includeEarlier: true };
    const { grant } = await maria.share({
      ...scope,
      delegate: erik.keys.id,
      expiresAtMs: Date.parse(ago(-9)),
    });
    expect(await endsIn(erik.chart({ grant }))).toEqual(['zqbleed']);
    expect(await textIn(erik.chart({ grant }))).not.toContain('5 mg');
  });

  it('brings the name of its drug along', async () => {
    using scene = await openScene();
    const { chart } = await scene.share('opinion');
    const { medicationCodeableConcept: _, ...unnamed } = stop();
    const drug = {
      resourceType: 'Medication',
      id: 'w',
      code: { text: 'Warfarin' },
      form: { text: 'zqform' },
    };
    await scene.maria.import(
      bundleOf(drug, { ...unnamed, medicationReference: { reference: 'Medication/w' } }),
    );
    expect(await endsIn(chart)).toEqual(['zqbleed', 'zqform']);
  });

  it('stays out of every share while the entry is withheld', async () => {
    using scene = await openScene();
    const { maria, share } = scene;
    const { chart } = await share('cover');
    const [entry] = (await maria.search({ type: 'MedicationStatement' })).entries;
    await maria.withhold(entry!);
    await maria.import(bundleOf(stop()));
    await maria.repairShares();
    expect(await textIn(chart)).not.toContain('Warfarin');
    await maria.stopWithholding(entry!);
    expect(await endsIn(chart)).toEqual(['zqbleed']);
  });

  it('does not follow a restricted entry of its own file into the present month', async () => {
    using scene = await openLateScene();
    const { chart } = await scene.share('opinion');
    const meta = {
      security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
    };
    await scene.maria.import(bundleOf({ ...ENTRIES[0]!, meta }, stop()));
    await scene.maria.repairShares();
    expect(await textIn(chart)).not.toContain('Warfarin');
  });

  it('of a medicine that the chart never held enters no running second opinion or study', async () => {
    using scene = await openScene();
    const { maria, share, released } = scene;
    const shares = [await share('opinion'), await share('opinion', { ...STUDY, by: maria })];
    await maria.import(
      bundleOf({ ...statement('Methadone', 'stopped', '2018-02-01'), dateAsserted: ago(1) }),
    );
    await post(scene, [{ ...statement('Methadone', 'stopped', '2017-02-01'), dateAsserted: ago(1) }]);
    for (const own of [maria, await released('alice')]) {
      await own.repairShares();
      for (const { chart } of shares) expect(await textIn(chart)).not.toContain('Methadone');
    }
  });
});
