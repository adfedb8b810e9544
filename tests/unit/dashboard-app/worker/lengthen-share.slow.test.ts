import { expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { monthAt } from '#client/clinical';
import { setMarks } from '../../../../client/sdk/records/marks/marks.ts';
import { foldLengthened } from '../../../../dashboard/app/pages/sharing/lengthened-shares.ts';
import { getSharedGrant, listSharedWithMe } from '../../../../dashboard/app/worker/doctor/shared-with-me.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { listOtherShares } from '../../../../dashboard/app/worker/sharing/other-shares.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { LAST_RELEASE, releasedClientOf } from '../../../support/released-programs.ts';
import { failureCode, openClinic } from '../../sdk/support/clinic.ts';
import { allergyFixture, fakeWorkerContext } from './helpers.ts';

const CATEGORIES = ['allergy', 'medication', 'vital-signs', 'procedure'];
const operation = (text: string, performedDateTime: string) => ({
  resourceType: 'Procedure',
  status: 'completed',
  code: { text },
  performedDateTime,
});

it.each([
  ['some months, with new entries', { isLimited: true, includeNew: true }, 'Latex,Later,Recent'],
  ['some months, without new entries', { isLimited: true, includeNew: false }, 'Latex,Recent'],
  ['the whole history, for treatment', { mayTreat: true }, 'Latex,Later,Recent,Old'],
])(
  'a lengthened share of %s opens the same after its first end',
  async (_, { isLimited, ...more }, words) => {
    const { network, maria, bob } = await openClinic();
    const [chart, own, today] = [
      maria.chart(),
      fakeWorkerContext(maria),
      () => new Date(network.timeMs).toISOString(),
    ];
    await chart.create(allergyFixture('Latex'));
    await chart.create(operation('Old', '2015-03-01'));
    await chart.create(operation('Recent', today()));
    const secret = await chart.create(operation('Secret', today()));
    const months = isLimited ? { months: [monthAt(network.timeMs), 'all'] } : {};
    const terms = { delegate: bob.keys.id, categories: CATEGORIES, ...months, ...more };
    const first = await chart.share({ ...terms, expiresAtMs: network.timeMs + 7 * DAY_MS });
    const { parts } = (await chart.shares())[0];
    const grants = parts.map(({ id }) => id);
    await setMarks(
      maria,
      { patient: maria.keys.id, records: [secret.recordId], mark: 'evidence', grants },
      {},
    );

    const input = {
      grant: toHex(first.grant),
      expiresAtMs: network.timeMs + 90 * DAY_MS,
      submission: 'once',
    };
    await patientCalls['share.lengthenShare'](own, input);
    await patientCalls['share.lengthenShare'](own, input);
    const [row, ...others] = foldLengthened(await patientCalls['patient.listGrants'](own));
    expect(others).toEqual([]);
    expect(row).toMatchObject({
      expiresAtMs: input.expiresAtMs,
      mayTreat: 'mayTreat' in more,
      earlier: [{ id: input.grant }],
    });

    network.commit([], network.timeMs + 60 * DAY_MS);
    await chart.create(operation('Later', today()));
    const [{ grant }] = await chart.shares();
    for (const reader of [
      network.client(bob.keys),
      await releasedClientOf(LAST_RELEASE, network, bob.keys),
    ]) {
      const found = JSON.stringify(
        (await reader.chart({ grant }).search()).entries.map(({ resource }) => resource),
      );
      expect(
        ['Latex', 'Later', 'Recent', 'Old', 'Secret'].filter((word) => found.includes(`"${word}"`)).join(),
      ).toBe(words);
    }
    expect(await failureCode(chart.lengthenShare({ grant, expiresAtMs: input.expiresAtMs }))).toBe(
      'input-invalid',
    );
    expect(
      await failureCode(chart.lengthenShare({ grant: first.grant, expiresAtMs: input.expiresAtMs })),
    ).toBe('not-found');
  },
);

it('a lengthened share is one for both sides, and keeps its message, also after its first end and a stop', async () => {
  using world = await World.open();
  const [pat, bob] = [await world.as('pat'), await world.as('bob')];
  const terms = {
    delegate: bob.keys.id,
    categories: ['allergy'],
    letter: { message: 'Second opinion, please' },
  };
  const ids = [(await pat.chart().share({ ...terms, expiresAtMs: world.now + 7 * DAY_MS })).grant];
  for (const days of [14, 30])
    ids.push(
      (await pat.chart().lengthenShare({ grant: ids.at(-1), expiresAtMs: world.now + days * DAY_MS })).grant,
    );
  const [first, second, id] = ids.map(toHex);
  const given = async () =>
    foldLengthened(await patientCalls['patient.listGrants'](fakeWorkerContext(await world.as('pat'))));
  for (const days of [0, 20]) {
    world.wait(days);
    const page = fakeWorkerContext(await world.fresh('bob'), 'doctor');
    expect(foldLengthened(await listSharedWithMe(page))).toMatchObject([
      { id, message: terms.letter.message },
    ]);
    expect((await getSharedGrant(page, { grant: id })).otherTerms).toEqual([first, second]);
    expect(await given()).toMatchObject([{ id, state: 'running' }]);
  }
  await (await world.as('pat')).chart().revoke(ids.at(-1));
  expect(await given()).toMatchObject([{ id, state: 'revoked' }]);
});

it('a share that is stopped while it is being lengthened stays stopped', async () => {
  const { network, maria, bob } = await openClinic();
  const terms = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: network.timeMs + DAY_MS };
  const { grant } = await maria.chart().share(terms);
  const give = maria.sharing.grantInParts.bind(maria.sharing);
  vi.spyOn(maria.sharing, 'grantInParts').mockImplementationOnce(async (...args) => {
    await maria.chart().revoke(grant);
    return await give(...args);
  });
  const lengthening = maria.chart().lengthenShare({ grant, expiresAtMs: network.timeMs + 30 * DAY_MS });
  expect(await failureCode(lengthening)).toBe('not-found');
  expect((await maria.chart().shares()).map(({ state }) => state)).toEqual(['revoked', 'revoked']);
});

it('gives no second share for a time that is no time, for terms that are not exact, or after a stop', async () => {
  const { network, maria, bob } = await openClinic();
  const chart = maria.chart();
  const { grant } = await chart.share({
    delegate: bob.keys.id,
    categories: ['allergy'],
    months: ['all'],
    expiresAtMs: network.timeMs + DAY_MS,
  });
  const lengthen = (days = 30) => chart.lengthenShare({ grant, expiresAtMs: network.timeMs + days * DAY_MS });
  await expect(lengthen(Number.NaN)).rejects.toThrow('within the next five years');
  await expect(lengthen(0.5)).rejects.toThrow('after the share’s present end');
  const [share] = await maria.sharing.currentShares(maria.keys.id, {});
  // Releases up to 0.3.0 recorded only the first and the last month.
  vi.spyOn(maria.sharing, 'currentShares').mockResolvedValueOnce([
    { ...share, terms: { ...share.terms, isExact: false } },
  ]);
  await expect(lengthen()).rejects.toThrow('not known exactly');
  await chart.revoke(grant);
  expect(await failureCode(lengthen())).toBe('not-found');
  expect(await chart.shares()).toHaveLength(1);
});

it('stops a share whose extensions cannot be found, and stops those at the next attempt', async () => {
  const { network, maria, bob } = await openClinic();
  const chart = maria.chart();
  const terms = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: network.timeMs + DAY_MS };
  const { grant } = await chart.share(terms);
  await chart.lengthenShare({ grant, expiresAtMs: network.timeMs + 30 * DAY_MS });
  const states = async () => (await chart.shares()).map(({ state }) => state);
  const outage = new Error('outage');
  vi.spyOn(maria.sharing, 'extensionsOf').mockRejectedValueOnce(outage).mockRejectedValueOnce(outage);
  await expect(chart.revoke(grant)).rejects.toThrow('outage');
  await expect(chart.revoke(grant)).rejects.toThrow('outage');
  expect(await states()).toEqual(['running', 'revoked']);
  await chart.revoke(grant);
  expect(await states()).toEqual(['revoked', 'revoked']);
});

it.each([0, 1, 2])(
  'stopping grant %d of a doctor’s share that was extended twice ends its access',
  async (which) => {
    using world = await World.open();
    await world.assign('alice');
    const [pat, alice] = [await world.as('pat'), await world.as('alice')];
    const until = (days: number) => ({ expiresAtMs: world.now + days * DAY_MS });
    const terms = { delegate: await world.id('bob'), categories: ['allergy'] };
    const grants = [(await alice.chart({ patient: world.patient }).share({ ...terms, ...until(7) })).grant];
    const extender = await releasedClientOf('0.8.0', world.network, pat.keys);
    for (const days of [14, 21])
      grants.push((await extender.chart().lengthenShare({ grant: grants.at(-1), ...until(days) })).grant);
    const separate = await pat.chart().share({ ...terms, ...until(28) });
    const page = fakeWorkerContext(pat);
    const rows = foldLengthened(await patientCalls['patient.listGrants'](page));
    expect(rows.map(({ earlier }) => earlier.length)).toEqual([0, 2]);
    const listed = await listOtherShares(page, { patient: '', grant: toHex(grants[which]) });
    const ends = listed.flatMap(({ extendedUntilMs }) => extendedUntilMs ?? []);
    expect([ends.length, Math.max(...ends)]).toEqual([2, rows[1].expiresAtMs]);
    expect(listed.filter((one) => !one.extendedUntilMs)).toMatchObject([{ id: toHex(separate.grant) }]);
    await (
      await world.fresh(which === 0 ? 'alice' : 'pat')
    )
      .chart({ patient: world.patient })
      .revoke(grants[which]);
    expect(
      (await pat.chart().shares()).map(({ state, terms: own }) => `${state} ${own.categories.join()}`),
    ).toEqual(['running allergy', ...grants.map(() => 'revoked allergy')]);
  },
);

it.each([0, 10])(
  'a bar %d days later also ends a ward doctor’s share that she extended with 0.8.0',
  async (days) => {
    using world = await World.open();
    await world.assign('alice');
    await world.refer('alice', 'ward');
    const [{ patient }, pat] = [world, await world.as('pat')];
    const terms = {
      delegate: await world.id('bob'),
      categories: ['allergy'],
      expiresAtMs: world.now + 7 * DAY_MS,
    };
    const wards = await (await world.as('chief')).chart({ patient }).share(terms);
    const doctors = await (await world.as('alice')).chart({ patient }).share(terms);
    const longer = ({ grant }) => ({ grant, expiresAtMs: world.now + 60 * DAY_MS });
    expect(await failureCode(pat.chart().lengthenShare(longer(wards)))).toBe('input-invalid');
    const rows = await patientCalls['patient.listGrants'](fakeWorkerContext(pat));
    expect(rows.map(({ mayLengthen }) => mayLengthen)).toEqual([false, false]);

    const old = (await releasedClientOf('0.8.0', world.network, pat.keys)).chart();
    const extensions = [await old.lengthenShare(longer(wards)), await old.lengthenShare(longer(doctors))];
    world.wait(days);
    await pat.carePeriods.bar(patient, await world.team('ward'));
    const states = new Map((await pat.chart().shares()).map(({ grant, state }) => [toHex(grant), state]));
    expect(extensions.map(({ grant }) => states.get(toHex(grant)))).toEqual(['revoked', 'running']);
  },
);

it('a longer share that opens less keeps a row of its own, and one for research cannot be lengthened', async () => {
  const { network, maria, bob } = await openClinic();
  const share = (days: number, more: object) =>
    maria.chart().share({
      delegate: bob.keys.id,
      categories: ['allergy'],
      expiresAtMs: network.timeMs + days * DAY_MS,
      ...more,
    });
  await share(7, { months: ['2015-03', 'all'] });
  await share(14, { months: ['all'] });
  const { grant } = await share(7, { purpose: 'HRESCH' });
  const rows = foldLengthened(await patientCalls['patient.listGrants'](fakeWorkerContext(maria)));
  expect(rows.map(({ mayLengthen }) => mayLengthen)).toEqual([false, true, true]);
  const expiresAtMs = network.timeMs + 30 * DAY_MS;
  expect(await failureCode(maria.chart().lengthenShare({ grant, expiresAtMs }))).toBe('input-invalid');
});

it('the low-level revoke ends a share together with its extension', async () => {
  const { network, maria, bob } = await openClinic();
  const chart = maria.chart();
  await chart.create(allergyFixture('Latex'));
  const terms = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: network.timeMs + 7 * DAY_MS };
  const { grant } = await chart.share(terms);
  await chart.lengthenShare({ grant, expiresAtMs: network.timeMs + 90 * DAY_MS });
  const other = await chart.share({
    ...terms,
    categories: ['condition'],
    expiresAtMs: network.timeMs + DAY_MS,
  });
  await maria.sharing.revoke(grant);
  const left = (await maria.sharing.grantsOf(maria.keys.id)).filter(
    ({ revokedHeight }) => revokedHeight === null,
  );
  expect(left.map(({ id }) => id)).toEqual([other.grant]);
});
