import { describe, expect, it } from 'vitest';
import { setMarks } from '../../../../client/sdk/records/marks/marks.ts';
import { failureCode } from '../support/clinic.ts';
import {
  ALLERGIES,
  allergy,
  everyWord,
  found,
  medicine,
  message,
  openScene,
  potassium,
  RESTRICTED,
  SODIUM,
} from './scene.ts';

describe('a delegate', () => {
  it('gets a message’s results without its original, and is not warned', async () => {
    using scene = await openScene();
    const { shared } = await scene.share('laboratory', 'allergy');
    await scene.doctors.import(message(1, SODIUM), { zone: 'UTC' });
    expect(await found(shared)).toEqual({ words: 'zqsodium', complete: true });
    expect(await everyWord(scene.doctors)).toBe('zqraw zqsodium');

    await scene.doctors.import(message(2), { zone: 'UTC' });
    expect((await shared.search({ type: 'Observation' })).entries).toMatchObject([
      { resource: { status: 'cancelled' } },
    ]);
  });

  it('is warned of an allergy that only an original has, even if the original is in another category', async () => {
    using scene = await openScene();
    const { shared } = await scene.share('allergy', 'medication');
    await scene.doctors.import(message(1, SODIUM, 'AL1|1|DA||SV|zqanaphylaxis'), { zone: 'UTC' });
    expect(await found(shared, ALLERGIES)).toEqual({ words: '', complete: false });
    expect(await found(shared, { categories: ['medication'] })).toEqual({ words: '', complete: true });
  });

  it('is told which lists are incomplete, whatever words he searches for', async () => {
    using scene = await openScene();
    const { shared, grant } = await scene.share('allergy', 'medication', 'laboratory');
    const meta = RESTRICTED;
    for (const one of [
      allergy('zqabacavir', { meta }),
      allergy('zqlatex'),
      medicine('zqaspirin'),
      potassium({ meta }),
    ])
      await scene.doctors.create(one);
    const gap = { entries: [], complete: false, missing: [{ reason: 'withheld', records: [] }] };
    for (const text of ['zqabacavir', 'zqnothing']) expect(await shared.search({ text })).toEqual(gap);
    expect(await shared.search({ type: 'Observation' })).toEqual(gap);
    expect(await found(shared, ALLERGIES)).toEqual({ words: 'zqlatex', complete: false });
    expect(await found(shared, { type: 'MedicationStatement' })).toEqual({
      words: 'zqaspirin',
      complete: true,
    });
    expect(await scene.bob.searchResources({ grant })).toMatchObject({ complete: false, gap: 'withheld' });
    expect(await scene.bob.alerts.list({ grant })).toMatchObject({ alerts: [], complete: false });
    expect((await shared.export()).complete).toBe(false);
    const first = await scene.bob.sharing.search({ grant, categories: ['allergy'], keywords: '*', limit: 1 });
    expect(first.hits).toHaveLength(1);
  });

  it('opens the other hits if one is withheld after his search', async () => {
    using scene = await openScene();
    const [{ recordId }] = [
      await scene.own.create(allergy('zqabacavir')),
      await scene.own.create(allergy('zqlatex')),
    ];
    const { records } = (await scene.share('allergy')).shared;
    const { hits } = await records.find({});
    await scene.own.withhold(recordId);
    expect(await records.openAvailable(hits)).toMatchObject({
      records: { length: 1 },
      unavailable: [{ recordId }],
    });
  });

  it('loses a record that is withheld from his share alone, without a warning', async () => {
    using scene = await openScene();
    const [one, other] = [await scene.share('allergy'), await scene.share('allergy')];
    // A revocation renews the keys, so an extension of each grant opens this record.
    await scene.own.revoke((await scene.share('allergy')).grant);
    const { recordId } = await scene.own.create(allergy('zqlatex'));
    const { hits } = await scene.bob.sharing.search({ grant: one.grant, keywords: '*' });
    await setMarks(
      scene.pat,
      { patient: scene.patient, records: [recordId], mark: 'evidence', grants: [one.grant] },
      {},
    );
    expect(await found(one.shared)).toEqual({ words: '', complete: true });
    expect(await failureCode(scene.bob.sharing.openShared({ grant: one.grant, hits }))).toBe('not-permitted');
    expect(await found(other.shared)).toEqual({ words: 'zqlatex', complete: true });
  });
});
