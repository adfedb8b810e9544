import { describe, expect, it } from 'vitest';
import { fromHex } from '#crypto';
import { partKeyword } from '../../../../client/sdk/records/files/manifest.ts';
import { INSTALLED_RELEASES, releasedClient } from '../../../support/released-programs.ts';
import { diagonal } from '../../../tier.ts';
import { failureCode } from '../support/clinic.ts';
import {
  ALLERGIES,
  allergy,
  bundle,
  everyWord,
  found,
  letter,
  medicine,
  message,
  now,
  openScene,
  potassium,
  SODIUM,
  version,
  wordsIn,
} from './scene.ts';

describe('a withheld entry', () => {
  it('leaves running and future shares with all its versions, and returns when the mark is lifted', async () => {
    using scene = await openScene();
    const { own, doctors, bob } = scene;
    await scene.pat.emergencies.allow(scene.patient);
    await doctors.create(allergy('zqlatex'));
    const entry = await doctors.update(await doctors.create(allergy('zqabacavir')), allergy('zqrash'));
    const { shared, grant } = await scene.share('allergy', 'emergency');
    const { hits } = await bob.sharing.search({ grant, keywords: 'zqabacavir' });

    expect(await own.withhold(entry, { dryRun: true })).toMatchObject({ entries: [{ isWithheld: false }] });
    expect(await own.withhold(entry)).toMatchObject({
      entries: [{ isWithheld: true }],
      records: { length: 2 },
      complete: true,
    });
    await doctors.create(allergy('zqnuts'));
    expect(await everyWord(shared)).toBe('zqlatex zqnuts');
    expect(await everyWord((await scene.share()).shared)).toBe('zqlatex zqnuts');
    expect(await failureCode(bob.sharing.openShared({ grant, hits }))).toBe('not-permitted');

    await expect(doctors.stopWithholding(entry)).rejects.toMatchObject({ reason: 'withheld-by-patient' });
    await expect(shared.stopWithholding(entry)).rejects.toMatchObject({ code: 'no-access' });
    await own.stopWithholding(entry);
    expect(await found(shared)).toEqual({ words: 'zqlatex zqnuts zqrash', complete: true });
    await doctors.withhold(entry);
    expect(await everyWord(shared)).toBe('zqlatex zqnuts');
  });

  it('stays with the patient’s doctors, alerts, summary teams and emergencies', async () => {
    using scene = await openScene();
    const { world, own, doctors, patient } = scene;
    await scene.pat.emergencies.allow(patient);
    for (const one of [allergy('zqabacavir'), potassium()]) await own.withhold(await doctors.create(one));
    expect(await doctors.search({ categories: ['allergy'] })).toMatchObject({
      entries: [{ isWithheld: true, author: { kind: 'doctor' } }],
      complete: true,
    });
    expect((await scene.alice.alerts.list({ patient })).alerts).toHaveLength(1);
    expect((await world.readEmergency('erik', await world.emergency('erik'))).tokens).toEqual(['zqabacavir']);
    await world.refer('pat', 'ward', 'summary');
    expect((await found((await world.as('chief')).chart({ patient }), ALLERGIES)).words).toBe('zqabacavir');
  });

  it.each(diagonal(INSTALLED_RELEASES, 0))('stays withheld when release %s corrects it', async (release) => {
    using scene = await openScene();
    const { world, patient } = scene;
    const { shared } = await scene.share('allergy', 'medication');
    await scene.own.withhold(await scene.doctors.create(allergy('zqabacavir')));
    await scene.own.create(medicine('zqaspirin'));
    const alice = await releasedClient(release, world, 'alice');
    const { hits } = await alice.searchResources({ patient, ...ALLERGIES });
    await alice.createResource(allergy('zqrash'), { patient, amends: hits[0] });
    expect(await everyWord(shared)).toBe('zqaspirin');
  });

  it('stays withheld through repeated and changed imports, which leave other entries alone', async () => {
    using scene = await openScene();
    const { shared } = await scene.share();
    await scene.doctors.import(bundle(allergy('zqfirst', version('a', 2019))));
    const source = bundle(allergy('zqsecond', version('a', 2020)), potassium(version('k', 2020)));
    await scene.doctors.import(source);
    for (const word of ['zqsecond', 'zqpotassium']) await scene.own.withhold(await scene.entry(word));
    expect(await scene.doctors.import(source)).toMatchObject({ stored: 0 });
    const redated = potassium({ ...version('k', 2021), effectiveDateTime: '2020-03-01' });
    await scene.doctors.import(
      bundle(allergy('zqthird', version('a', 2021)), allergy('zqlatex', version('b', 2021)), redated),
    );
    expect(await everyWord(shared)).toBe('zqlatex');
    expect(await scene.entry('zqpotassium')).toMatchObject({ isWithheld: true });
  });

  it('takes its files, its results, and a Medication that nothing else uses', async () => {
    using scene = await openScene();
    const { own, bob } = scene;
    const drug = (id: string) => ({ resourceType: 'Medication', id, code: { text: `zq${id}` } });
    const order = (id: string, of: string) => ({
      resourceType: 'MedicationRequest',
      id,
      status: 'active',
      medicationReference: { reference: `Medication/${of}` },
    });
    const report = {
      resourceType: 'DiagnosticReport',
      id: 'zqreport',
      status: 'final',
      effectiveDateTime: now(),
      result: [{ reference: 'Observation/k' }],
    };
    await own.import(
      bundle(
        drug('lithium'),
        drug('aspirin'),
        order('zqone', 'lithium'),
        order('zqtwo', 'aspirin'),
        order('zqthree', 'aspirin'),
        report,
        potassium({ id: 'k' }),
      ),
    );
    await own.import(letter('zqclozapine'));
    const { file } = (await scene.world.write('pat', 'file', 'zqscan')) as { file: string };
    const { shared, grant } = await scene.share();
    const parts = async () =>
      (await bob.sharing.search({ grant, keywords: [partKeyword(fromHex(file))] })).hits;
    expect(await parts()).toHaveLength(1);
    for (const word of ['zqone', 'zqtwo', 'zqreport']) await own.withhold(await scene.entry(word));
    for (const entry of (await own.search({ type: 'DocumentReference' })).entries) await own.withhold(entry);
    expect(await everyWord(shared)).toBe('zqaspirin zqthree');
    expect(wordsIn((await shared.keyInformation()).sections.map(({ lines }) => lines))).toBe('zqaspirin');
    expect(await parts()).toEqual([]);
    await own.stopWithholding(await scene.entry('zqscan'));
    expect(await parts()).toHaveLength(1);
    await own.import(bundle(drug('lithium'), order('zqfour', 'lithium')));
    await own.stopWithholding(await scene.entry('zqfour'));
    expect((await found(shared, { categories: ['medication'] })).words).toBe(
      'zqaspirin zqfour zqlithium zqthree',
    );
  });

  it('takes the HL7 report that repeats it, and returns without the original', async () => {
    using scene = await openScene();
    await scene.doctors.import(message(1, SODIUM), { zone: 'UTC' });
    const { shared } = await scene.share('laboratory');
    const [result] = (await scene.own.search({ type: 'Observation' })).entries;
    await scene.own.withhold(result);
    expect((await shared.search()).entries).toEqual([]);
    await scene.own.stopWithholding(result);
    expect(await found(shared)).toEqual({ words: 'zqsodium', complete: true });
  });

  it('takes an HL7 report that gains a conclusion later, but not its other results', async () => {
    using scene = await openScene();
    const { own, doctors } = scene;
    const results = [SODIUM, 'OBX|2|ST|H^zqhiv||Reactive||||||F'];
    const { shared } = await scene.share();
    await doctors.import(message(1, ...results), { zone: 'UTC' });
    await own.withhold((await own.search({ type: 'Observation', text: 'zqhiv' })).entries[0]!);
    await doctors.import(message(2, ...results), { zone: 'UTC' });
    expect(await everyWord(shared)).toBe('zqsodium');
    await doctors.import(message(3, 'NTE|1||zqconfirmed', ...results), { zone: 'UTC' });
    expect((await found(own, { type: 'DiagnosticReport' })).words).toContain('zqconfirmed');
    expect(await everyWord(shared)).toBe('zqsodium');
  });

  it('stays withheld in the copy of a duplicate record', async () => {
    using scene = await openScene();
    const { world } = scene;
    await world.refer('pat', 'practice');
    const { shared } = await scene.share('allergy');
    const [{ patient }, gp] = [await world.enrol('twin'), await world.as('gp')];
    const twin = gp.chart({ patient });
    await twin.create(allergy('zqlatex'));
    await twin.withhold(await twin.create(allergy('zqabacavir')));
    await world.close('gp', { reason: 'duplicate', survivor: scene.patient }, 'twin');
    await gp.cards.copyDuplicate(patient);
    expect(await found(shared)).toEqual({ words: 'zqlatex', complete: false });
  });

  it('is withheld again after a restart of the network, unless its mark was lifted', async () => {
    using scene = await openScene();
    const { own, world } = scene;
    await scene.pat.emergencies.allow(scene.patient);
    const [kept, lifted] = [await own.create(allergy('zqabacavir')), await own.create(allergy('zqlatex'))];
    const { shared } = await scene.share('allergy', 'emergency');
    world.backUp();
    await own.withhold(kept);
    await own.withhold(lifted);
    await own.stopWithholding(lifted);
    await world.restart();
    expect(await everyWord(shared)).toBe('zqlatex');
  });
});

describe('a stop or a revocation', () => {
  const codeStatus = (text: string, effectiveDateTime: string) => ({
    resourceType: 'Observation',
    status: 'final',
    code: { text: 'Code status' },
    valueCodeableConcept: { text },
    effectiveDateTime,
  });

  it.each([
    [
      'a stop',
      medicine('zqwarfarin 5 mg', { dateAsserted: '2020-01-01' }),
      medicine('zqwarfarin', { status: 'stopped', dateAsserted: '2021-01-01' }),
    ],
    [
      'a refutation',
      allergy('zqlatex'),
      allergy('zqlatex', { verificationStatus: { coding: [{ code: 'refuted' }] } }),
    ],
    [
      'a new code status',
      codeStatus('Do not resuscitate zqold', '2020-01-01'),
      codeStatus('Full code zqnew', '2021-01-01'),
    ],
  ])('%s is withheld with the entry that it ends, and returns with it', async (_, open, ending) => {
    using scene = await openScene();
    const { own, doctors } = scene;
    for (const other of [medicine('zqaspirin'), allergy('zqnuts')]) await doctors.create(other);
    const [ended, stop] = [await doctors.create(open), await doctors.create(ending)];
    const { shared } = await scene.share();
    await own.withhold(stop);
    expect(await everyWord(shared)).toBe('zqaspirin zqnuts');
    expect((await own.stopWithholding(ended)).entries).toMatchObject([
      { isWithheld: false },
      { isWithheld: false },
    ]);
  });

  it('is withheld with the letter whose medicine it stops', async () => {
    using scene = await openScene();
    await scene.own.import(letter('zqclozapine 100 mg'));
    const [stop] = await scene.doctors.stopMedication('zqclozapine');
    const { shared } = await scene.share();
    await scene.own.withhold(stop);
    expect(await everyWord(shared)).toBe('');
  });
});
