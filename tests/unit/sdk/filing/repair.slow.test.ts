import { describe, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { FIRST_RECORD } from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { committedTransactions } from '../support/generations.ts';
import { bundle, everyWord, found, now } from '../withholding/scene.ts';
import {
  binary,
  directive,
  drug,
  firstScreen,
  letter,
  LONG_AGO,
  openFilingScene,
  prescription,
  unclassified,
} from './scene.ts';
import { useLiveTimers } from '../support/live.ts';
import { completeRequests, eraseEntry } from '../support/erasure.ts';

const consents = async (chart) =>
  (await chart.search({ type: 'Consent' })).entries.filter(({ resource }) => resource.id === 'd');
const kinds = ({ network }) => committedTransactions(network).map(({ kind }) => kind);

describe('bringing in what an earlier release stored', () => {
  it.each([
    ['alice', 'own', 'doctor', 'patient'],
    ['pat', 'doctors', 'patient', 'doctor'],
  ])(
    "keeps the id, author and import of %s's entry when somebody else refiles it",
    async (writer, repairer, kind, refiler) => {
      using scene = await openFilingScene();
      const { world, patient, own } = scene;
      await (await scene.released(writer)).import(bundle(directive()));
      const before = await consents(own);
      const shared = await scene.give({}, await scene.released('pat'));
      expect(await firstScreen(shared)).toBe('');

      await scene[repairer].keyInformation();
      const [seen, ...more] = await consents(shared);
      expect(seen).toMatchObject({
        author: { kind },
        isImported: true,
        refiledBy: { kind: refiler },
        timeMs: before[0].timeMs,
      });
      expect([seen.corrects, more]).toEqual([undefined, []]);
      expect((await shared.keyInformation()).sections[0].lines[0]).toMatch(/zqdnr.*refiled by/);
      expect(await consents((await world.fresh('pat')).chart())).toEqual(before);
      expect((await own.history(before[0])).entries).toHaveLength(1);
      expect((await scene.doctors.import(bundle(directive()))).stored).toBe(0);

      // The author still corrects her own entry, with the hit that she had before.
      await (
        await world.as(writer)
      ).createResource(directive({ status: 'inactive' }), { patient, amends: before[0].hit });
      for (const chart of [own, shared])
        expect((await consents(chart)).map(({ resource }) => resource.status)).toEqual(['inactive']);
    },
  );

  it.each(['this release', '0.4.0'])(
    'ends a refiled directive for the colleague when %s imports its revocation',
    async (release) => {
      using scene = await openFilingScene();
      const old = await scene.released('alice');
      await old.import(bundle(directive({ dateTime: LONG_AGO })));
      const shared = await scene.give();
      expect(await firstScreen(shared)).toBe('zqdnr');
      await (release === '0.4.0' ? old : scene.doctors).import(
        bundle(directive({ dateTime: LONG_AGO, status: 'inactive' })),
      );
      if (release === '0.4.0') await scene.own.keyInformation();
      expect(await firstScreen(shared)).toBe('');
    },
  );

  it('gives a dated entry that was stored as undated to a share of all months without undated entries', async () => {
    using scene = await openFilingScene();
    const operation = {
      resourceType: 'Procedure',
      id: 'p',
      code: { text: 'zqhip' },
      performedDateTime: '2014',
    };
    await (await scene.released('alice')).import(bundle(operation));
    const shared = await scene.give({ categories: ['procedure'], from: FIRST_RECORD, withUndated: false });
    expect((await shared.search()).entries).toMatchObject([{ resource: operation }]);
  });

  it('raises no alert or task, and keeps acknowledgements', async () => {
    using scene = await openFilingScene();
    const { patient, alice, bob } = scene;
    const old = await scene.released('alice');
    const seen = await old.create(unclassified());
    await old.create(unclassified({ id: 'open' }));
    await alice.alerts.acknowledge(patient, [seen.recordId]);
    const work = async () => [
      await alice.alerts.list({ patient, acknowledgedSinceMs: 0 }),
      await alice.alerts.toReview({ patient }),
    ];
    const before = await work();
    expect(before[0].alerts).toHaveLength(2);
    const { grant, shared } = await scene.share('laboratory');
    expect((await shared.search({ text: 'loinc:2823-3' })).entries).toHaveLength(2);
    expect(await work()).toEqual(before);
    expect([(await bob.alerts.list({ grant })).alerts, (await bob.alerts.toReview({ grant })).hits]).toEqual([
      [],
      [],
    ]);
  });

  it('gives a running share only its own categories and months, and a running study nothing', async () => {
    using scene = await openFilingScene();
    const old = await scene.released('pat');
    await old.import(
      bundle(
        directive(),
        unclassified(),
        unclassified({ id: 'old', effectiveDateTime: LONG_AGO, note: [{ text: 'zqold' }] }),
      ),
    );
    const [results, study] = [
      await scene.give({ categories: ['laboratory'] }, old),
      await scene.give({ purpose: 'HRESCH' }, old),
    ];
    expect(await everyWord(await scene.give({ from: FIRST_RECORD }))).toBe('zqdnr zqold zqpotassium');
    await scene.doctors.keyInformation();
    expect([await everyWord(results), await everyWord(study)]).toEqual(['zqpotassium', '']);
  });

  it('reports an incomplete list if a directive cannot be kept from a study before the vote', async () => {
    using scene = await openFilingScene(5);
    const old = await scene.released('pat');
    await old.create(directive());
    const study = await scene.give({ purpose: 'HRESCH' }, old);
    const terms = {
      delegate: scene.bob.keys.id,
      categories: ['condition'],
      expiresAtMs: scene.world.now + DAY_MS,
    };
    expect((await scene.own.share(terms)).incompleteLists).toEqual(['condition']);
    expect(await everyWord(study)).toBe('');
  });

  it('brings in an old living will with its file, and shows it once to a share that has both versions', async () => {
    using scene = await openFilingScene();
    await (
      await scene.released('alice')
    ).import(bundle(letter('will', LONG_AGO, { type: { text: 'Living will' } }), binary('will')));
    expect((await found(await scene.give({ categories: ['condition'] }))).words).toBe('zqwill');
    const whole = await scene.give({ from: FIRST_RECORD });
    expect((await whole.records.find({})).hits).toHaveLength(2);
    const { entries } = await whole.search();
    expect(entries.map(({ resource, refiledBy }) => [resource.resourceType, refiledBy]).toSorted()).toEqual([
      ['Binary', undefined],
      ['DocumentReference', undefined],
    ]);
  });

  it('withholds and erases a refiled version with its original', async () => {
    using scene = await openFilingScene();
    const { own } = scene;
    await (await scene.released('pat')).create(directive());
    const entry = await scene.entry('zqdnr');
    await own.withhold(entry);
    const shared = await scene.give({}, scene.doctors);
    expect(await found(shared, { categories: ['condition'] })).toEqual({ words: '', complete: false });
    await own.stopWithholding(entry);
    expect(await everyWord(shared)).toBe('zqdnr');
    await eraseEntry(scene.world.network, own, entry);
    expect([await everyWord(shared), await everyWord(own)]).toEqual(['', '']);
    expect((await own.removedEntries()).entries).toEqual([]);
  });

  it('undoes an import together with its refiled versions', async () => {
    using scene = await openFilingScene();
    await scene.own.import(bundle(drug('shared'), prescription('shared', 'completed')));
    const shared = await scene.give();
    await scene.doctors.import(bundle(prescription('shared', 'active')));
    expect(await everyWord(shared)).toBe('zqshared');
    // The drug stays as long as the doctor's prescription needs it.
    const { entries } = await scene.doctors.search({ type: 'MedicationRequest' });
    const active = entries.find(({ resource }) => resource.status === 'active');
    await scene.doctors.update(active, { ...active.resource, status: 'entered-in-error' });
    expect(await scene.own.undoImport()).toMatchObject({
      erased: 2,
      changedSince: 0,
      waitingUntilMs: expect.any(Number),
    });
    await completeRequests(scene.world.network, scene.pat);
    expect(await everyWord(shared)).toBe('');
  });
});

describe('taking out what an earlier release stored as undated', () => {
  const stored = () =>
    bundle(
      ...['old', 'new', 'stray'].map(binary),
      letter('old', LONG_AGO),
      letter('new', now()),
      drug('ended'),
      prescription('ended', 'completed'),
      { resourceType: 'Condition', id: 'c', code: { text: 'zqabated' }, abatementDateTime: LONG_AGO },
    );

  it('trims a running share of six months, leaves one of everything alone, and then writes nothing more', async () => {
    using scene = await openFilingScene();
    const old = await scene.released('pat');
    await old.import(stored());
    const [limited, everything] = [await scene.give({}, old), await scene.give({ from: FIRST_RECORD }, old)];
    const all = 'zqabated zqended zqnew zqold zqstray';
    expect(await everyWord(limited)).toBe(all);
    await scene.alice.searchResources({ patient: scene.patient, type: 'Patient' });
    expect([await everyWord(limited), await everyWord(everything)]).toEqual(['zqnew', all]);
    const other = await scene.world.fresh('pat');
    const before = kinds(scene.world);
    expect(await other.chart().repairShares()).toBe(true);
    expect(kinds(scene.world)).toEqual(before);
  });

  it.each(['pat', 'alice'])(
    'is done by the started client of %s, without anybody opening the chart',
    async (who) => {
      using scene = await openFilingScene();
      const old = await scene.released('pat');
      await old.import(stored());
      const limited = await scene.give({}, old);
      const client = await scene.world.fresh(who);
      expect(await everyWord(limited)).toContain('zqold');
      await using timers = useLiveTimers();
      await timers.start(client);
      await timers.pass(25_000);
      expect(await everyWord(limited)).toBe('zqnew');
    },
  );

  it('commits the marks before a new grant exists', async () => {
    using scene = await openFilingScene();
    const { world, patient, pat, bob } = scene;
    await (await scene.released('pat')).import(stored());
    const scope = { categories: ['document', 'medication'], months: [now().slice(0, 7), 'all'] };
    const { grant } = await pat.sharing.grant({
      ...scope,
      patient,
      delegate: bob.keys.id,
      expiresAtMs: world.now + DAY_MS,
    });
    expect(kinds(world).slice(-2)).toEqual(['record.withhold', 'grant.create']);
    expect(await everyWord(bob.chart({ grant }))).toBe('zqnew');
  });
});
