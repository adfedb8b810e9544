import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { FhirRouter, PersonAccount } from '#servers/fhir';
import { blobSource, resourceRecord, type PhrClient } from '#client/sdk';
import { partKeyword } from '../../../../client/sdk/records/files/manifest.ts';
import { MarkReader, setMarks } from '../../../../client/sdk/records/marks/marks.ts';
import { repairMarks } from '../../../../client/sdk/writing/withholding/repair.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { createFhirClient } from '../../servers/fhir/ward.ts';
import {
  allergy,
  bundle,
  everyWord,
  found,
  medicine,
  message,
  now,
  openScene,
  potassium,
  RESTRICTED,
  SODIUM,
  version,
} from './scene.ts';

const repair = (client: PhrClient, patient: Uint8Array) =>
  repairMarks({ client, records: client.chart({ patient }).records }, {});

const binary = (id: string) => ({
  resourceType: 'Binary',
  id,
  contentType: 'text/plain',
  data: btoa(`zq${id}`),
});
const note = (url: string) => ({
  resourceType: 'DocumentReference',
  id: url.slice(-5),
  date: now(),
  securityLabel: [{ coding: RESTRICTED.security }],
  content: [{ attachment: { url } }],
});

describe('an entry that its source restricts', () => {
  it('is withheld by the label of its Bundle or Composition', async () => {
    using scene = await openScene();
    const { shared } = await scene.share();
    const document = (confidentiality: string, id: string) => ({
      ...bundle({ resourceType: 'Composition', id, confidentiality }, allergy(`zq${id}`, { id })),
      type: 'document',
    });
    for (const one of [
      { ...bundle(allergy('zqlabelled', { id: 'a' })), meta: RESTRICTED },
      document('V', 'secret'),
      document('N', 'normal'),
    ])
      await scene.doctors.import(one);
    expect(await everyWord(shared)).toBe('zqnormal');
  });

  it('is withheld by the label of a FHIR transaction', async () => {
    using scene = await openScene();
    const { shared } = await scene.share('allergy');
    const router = new FhirRouter({
      version: '1',
      account: new PersonAccount(scene.alice, vi.fn()),
      onFailure: vi.fn(),
    });
    onTestFinished(() => router.close());
    const patient = { reference: `Patient/${toHex(scene.patient)}` };
    for (const [word, meta] of [
      ['zqabacavir', RESTRICTED],
      ['zqlatex', undefined],
    ] as const) {
      const entry = [
        { request: { method: 'POST', url: 'AllergyIntolerance' }, resource: allergy(word, { patient }) },
      ];
      await createFhirClient(router).call('POST', '', {
        body: { resourceType: 'Bundle', type: 'transaction', meta, entry },
      });
    }
    expect(await found(shared)).toEqual({ words: 'zqlatex', complete: false });
  });

  it('takes its file, whichever of the two is stored first', async () => {
    using scene = await openScene();
    const { doctors, patient } = scene;
    await doctors.create(binary('other'));
    await doctors.create({ ...note('Binary/other'), securityLabel: [] });
    const { shared, grant } = await scene.share();
    for (const one of [binary('first'), note('Binary/first'), note('Binary/later'), binary('later')])
      await doctors.create(one);
    await doctors.import(bundle(binary('along'), note('Binary/along')));
    expect(await everyWord(shared)).toBe('zqother');
    const source = blobSource(new Blob(['scan']));
    const { file } = await scene.alice.files.upload({
      patient,
      source,
      mediaType: 'text/plain',
      describe: ({ url }) => resourceRecord(note(url)),
    });
    expect((await scene.bob.sharing.search({ grant, keywords: [partKeyword(fromHex(file))] })).hits).toEqual(
      [],
    );
  });

  it('has no tags that confirm a guess, and is still found by whoever may open it', async () => {
    using scene = await openScene();
    const { doctors, patient, world } = scene;
    const { shared, grant } = await scene.share('laboratory');
    const entry = await doctors.create(potassium({ meta: RESTRICTED }));
    const unfiltered = await releasedClient('0.4.0', world, 'bob');
    const guesses = ['zqpotassium', 'loinc:2823-3', 'zqpotassium loinc:2823-3'];
    for (const text of guesses) {
      expect((await unfiltered.sharing.search({ grant, keywords: text })).hits).toEqual([]);
      expect(await found(doctors, { text })).toEqual({ words: 'zqpotassium', complete: true });
    }
    expect(await found(doctors, { text: 'zqnothing' })).toEqual({ words: '', complete: true });
    expect((await scene.alice.alerts.list({ patient })).alerts).toHaveLength(1);
    await scene.own.stopWithholding(entry);
    for (const text of guesses)
      expect(await found(shared, { text })).toEqual({ words: 'zqpotassium', complete: true });
  });

  it('is not withheld again once its mark is lifted', async () => {
    using scene = await openScene();
    const { doctors } = scene;
    const { shared } = await scene.share('allergy');
    await doctors.import(bundle(allergy('zqfirst', version('a', 2020, RESTRICTED))));
    await scene.own.stopWithholding(await scene.entry('zqfirst'));
    await doctors.import(bundle(allergy('zqsecond', version('a', 2021, RESTRICTED))));
    await doctors.update(await scene.entry('zqsecond'), allergy('zqthird', version('a', 2022, RESTRICTED)));
    expect(await repair(scene.alice, scene.patient)).toMatchObject({ marked: 0 });
    expect(await found(shared)).toEqual({ words: 'zqthird', complete: true });
  });

  it('is withheld as a stop only when the prescription can be withheld too', async () => {
    using scene = await openScene();
    const { world, patient } = scene;
    await world.refer('pat', 'ward');
    const { shared } = await scene.share('medication');
    await scene.doctors.import(bundle(medicine('zqlithium', version('m', 2020))));
    const nurses = (await world.as('nurse')).chart({ patient });
    await nurses.import(
      bundle(
        medicine('zqlithium', { ...version('m', 2021, RESTRICTED), status: 'stopped' }),
        medicine('zqclozapine', version('n', 2021, RESTRICTED)),
      ),
    );
    expect((await shared.search()).entries).toMatchObject([{ resource: { status: 'stopped' } }]);
    await repair(scene.alice, patient);
    expect(await everyWord(shared)).toBe('');
  });

  it('is withheld when a device writes it', async () => {
    using scene = await openScene();
    const watch = await scene.world.as(await scene.world.device());
    const { shared } = await scene.share('vital-signs');
    await watch.createResource(
      potassium({ meta: RESTRICTED, category: [{ coding: [{ code: 'vital-signs' }] }] }),
      { patient: scene.patient },
    );
    expect(await found(shared)).toEqual({ words: '', complete: false });
  });
});

describe('the repair of marks', () => {
  it('withholds what was stored before the vote', async () => {
    using scene = await openScene(5);
    const { doctors, patient } = scene;
    await scene.pat.emergencies.allow(patient);
    await doctors.import(message(1, SODIUM), { zone: 'UTC' });
    await doctors.import(bundle(binary('along'), note('Binary/along')));
    const entry = await doctors.create(allergy('zqabacavir', { meta: RESTRICTED }));
    await expect(doctors.withhold(entry)).rejects.toMatchObject({ reason: 'withholding-needs-vote' });
    const { shared } = await scene.share();
    expect(await everyWord(shared)).toBe('zqabacavir zqalong zqraw zqsodium');
    await scene.world.voteRules();
    expect(await repair(scene.alice, patient)).toMatchObject({ marked: 4, complete: true });
    expect(await everyWord(shared)).toBe('zqsodium');
    const { height } = scene.world.network;
    await repair(scene.pat, patient);
    expect(scene.world.network.height).toBe(height);
  });

  it('carries a mark over to an older program’s changed import', async () => {
    using scene = await openScene();
    const { shared } = await scene.share('allergy');
    await scene.own.import(bundle(allergy('zqfirst', version('a', 2020))));
    await scene.own.withhold(await scene.entry('zqfirst'));
    await (
      await releasedClient('0.4.0', scene.world, 'pat')
    )
      .chart()
      .import(bundle(allergy('zqsecond', version('a', 2021))));
    expect(await everyWord(shared)).toBe('zqsecond');
    await repair(scene.alice, scene.patient);
    expect(await everyWord(shared)).toBe('');
  });

  it('carries a mark over to an import that was under way when it was set', async () => {
    using scene = await openScene();
    const { own, doctors, alice, patient } = scene;
    const { shared } = await scene.share('allergy');
    await doctors.import(bundle(allergy('zqfirst', version('a', 2020))));
    const before = await alice.records.marks({ patient });
    await own.withhold(await scene.entry('zqfirst'));
    const stale = vi.spyOn(MarkReader.prototype, 'read').mockResolvedValue(before);
    await doctors.import(
      bundle(allergy('zqsecond', version('a', 2021)), allergy('zqlatex', version('b', 2021))),
    );
    stale.mockRestore();
    expect(await everyWord(shared)).toBe('zqlatex zqsecond');
    await own.repairShares();
    expect(await everyWord(shared)).toBe('zqlatex');
  });

  it('holds up a share that would open a record which it cannot fetch', async () => {
    using scene = await openScene(5);
    await scene.doctors.create(potassium({ meta: RESTRICTED }));
    await scene.world.voteRules();
    const { source } = scene.own.records;
    const open = source.open.bind(source);
    const outage = vi.spyOn(source, 'open').mockImplementation(async (hits, options, isTolerant) => {
      const { unavailable = [], others = [] } = Object.groupBy(hits, ({ compartment }) =>
        compartment.category === 'laboratory' ? 'unavailable' : 'others',
      );
      if (unavailable.length > 0 && !isTolerant) throw new Error('block-unavailable');
      return { ...(await open(others, options, isTolerant)), unavailable };
    });
    await expect(scene.share('laboratory')).rejects.toThrow('block-unavailable');
    await scene.share('allergy');
    expect(await scene.own.shares()).toHaveLength(1);
    outage.mockRestore();
    expect(await everyWord((await scene.share('laboratory')).shared)).toBe('');
  });

  it('opens a wearable’s older readings only if a vital sign has a mark', async () => {
    using scene = await openScene(5);
    const { world, pat, patient } = scene;
    const watch = await world.as(await world.device());
    const reading = { ...resourceRecord(potassium()), category: 'vital-signs', keywords: ['form:spot'] };
    const [first] = await watch.records.upload({ patient, records: [reading, reading] });
    await world.voteRules();
    const { records } = pat.chart();
    const open = vi.spyOn(records.source, 'open');
    const writers = () => open.mock.calls.flatMap(([hits]) => hits.map(({ writer }) => writer));
    await repairMarks({ client: pat, records }, {});
    expect(writers()).not.toContainEqual(watch.keys.id);
    await setMarks(pat, { patient, records: [first.recordId], mark: 'chosen' }, {});
    await repairMarks({ client: pat, records }, {});
    expect(writers()).toContainEqual(watch.keys.id);
  });

  it('opens an older record once for all callers, and a new one never', async () => {
    using scene = await openScene(5);
    const { pat, alice, patient } = scene;
    const write = () =>
      pat.records.upload({
        patient,
        records: Array.from({ length: 40 }, (_, i) => resourceRecord(allergy(`n${i}`))),
      });
    await write();
    await scene.world.voteRules();
    await repair(pat, patient);
    await write();
    const { records } = alice.chart({ patient });
    const open = vi.spyOn(records.source, 'open');
    await repairMarks({ client: alice, records }, {});
    expect(open).not.toHaveBeenCalled();
  });
});

it('proves 5,000 marks of originals in two requests, and afterwards fetches only new ones', async () => {
  using scene = await openScene();
  const {
    pat,
    patient,
    world: { network },
  } = scene;
  const mark = (length: number) =>
    setMarks(
      pat,
      { patient, records: Array.from({ length }, () => pat.backend.random(32)), mark: 'evidence' },
      {},
    );
  const sizes: number[] = [];
  const bob = network.clientOver(
    scene.bob.keys,
    async (...args) => {
      const response = await network.fetchOf(1)(...args);
      sizes.push((await response.clone().arrayBuffer()).byteLength);
      return response;
    },
    1,
    { members: 'trust-node' },
  );
  await bob.records.marks({ patient });
  const expectCost = async (query: object, marks: number, requests: number, bytesMax: number) => {
    sizes.length = 0;
    expect((await bob.records.marks({ patient, ...query })).all.size).toBe(marks);
    expect(sizes).toHaveLength(requests);
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(bytesMax);
  };
  await mark(5000);
  await expectCost({ withEvidence: false }, 0, 1, 3_000);
  await expectCost({}, 5000, 2, 280_000);
  await expectCost({}, 5000, 1, 3_000);
  await mark(70);
  await expectCost({}, 5070, 2, 10_000);
});
