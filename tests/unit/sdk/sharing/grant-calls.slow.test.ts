import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { monthAt, parseResource } from '#client/clinical';
import { findExtracts } from '../../../../client/sdk/reading/extracts/find-extracts.ts';
import { shareConsents } from '../../../../client/sdk/records/sharing/share-consents.ts';
import { DAY_MS, outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { letter } from '../withholding/letters.ts';

it('gives a researcher no extract under the default purpose', async () => {
  using world = await World.open();
  const [own, rosa] = [(await world.as('pat')).chart(), await world.as('rosa')];
  await own.import(letter(2020, { Allergies: 'zqpenicillin' }));
  const colleague = (await world.as('bob')).chart({ grant: await world.share('pat', 'bob') });
  expect(await findExtracts(colleague.records, {})).toHaveLength(1);
  const terms = { delegate: rosa.keys.id, categories: ['allergy'], expiresAtMs: world.now + DAY_MS };
  for (const grant of [
    await world.share('pat', 'rosa'),
    await world.share('pat', 'rosa', { months: [monthAt(world.now)] }),
    (await own.share(terms)).grant,
  ])
    expect(await findExtracts(rosa.chart({ grant }).records, {})).toEqual([]);
});

it('shares the drug of a prescription in a month that only includeNew adds', async () => {
  using world = await World.open();
  const pat = await world.as('pat');
  await pat.createResource({ resourceType: 'Medication', id: 'm', code: { text: 'zqdrug' } });
  await pat.createResource({
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    authoredOn: `${monthAt(world.now)}-01`,
    medicationReference: { reference: 'Medication/m' },
  });
  const grant = await world.share('pat', 'bob', { categories: ['medication'], months: ['2020-01', 'all'] });
  expect((await world.read('bob', { grant })).tokens).toEqual(['zqdrug']);
});

it('lets a former doctor revoke the share that she gave', async () => {
  using world = await World.open();
  await world.assign('alice');
  const [pat, alice] = [await world.as('pat'), await world.as('alice')];
  const grant = await world.share('alice', 'bob');
  await pat.care.endAssignment(world.patient, alice.keys.id);
  const outcome = await outcomeOf(alice.sharing.revoke(grant));
  expect(await pat.sharing.given(world.patient)).toMatchObject([{ state: 'revoked' }]);
  expect(outcome).toBe('ok');
  expect(await outcomeOf((await world.fresh('alice')).sharing.revoke(grant))).toBe('grant-revoked');
});

it('reports a month that only some of the searched categories have', async () => {
  using world = await World.open();
  const old = { categories: ['allergy'], months: ['2010-03'] };
  const grant = await world.share('pat', 'bob', { further: [old] });
  const { sharing } = await world.as('bob');
  expect((await sharing.search({ grant, keywords: '*', ...old })).complete).toBe(true);
  expect((await sharing.search({ grant, keywords: '*', months: old.months })).gap).toBe('not-shared');
});

it('exports a share for former keys as inactive', async () => {
  using world = await World.open();
  await world.share('pat', 'bob');
  await world.replaceKeys('bob');
  const source = { client: await world.as('pat'), patient: world.patient, options: {} };
  const consents = await Array.fromAsync(shareConsents(source, world.now));
  expect(consents.map(({ bytes }) => parseResource(bytes))).toMatchObject([{ status: 'inactive' }]);
});

it('exports the months between those of a share as denied', async () => {
  using world = await World.open();
  const source = { client: await world.as('pat'), patient: world.patient, options: {} };
  for (const months of [
    ['2020-03', 'all', '2019-11', '2020-05', '2020-06'],
    ['2019-12', '2020-01'],
  ])
    await world.share('pat', 'bob', { months, includeNew: false });
  const consents = await Array.fromAsync(shareConsents(source, world.now));
  const provisions = consents.map(({ bytes }) => parseResource(bytes)['provision']);
  expect(provisions).toContainEqual(
    expect.objectContaining({
      type: 'permit',
      dataPeriod: { start: '2019-11-01', end: '2020-06-30' },
      provision: [
        { type: 'deny', dataPeriod: { start: '2019-12-01', end: '2020-02-29' } },
        { type: 'deny', dataPeriod: { start: '2020-04-01', end: '2020-04-30' } },
      ],
    }),
  );
  expect(provisions).toContainEqual(expect.not.objectContaining({ provision: expect.anything() }));
});

it('exports the months that only some categories of a share have as denied for the others', async () => {
  using world = await World.open();
  const source = { client: await world.as('pat'), patient: world.patient, options: {} };
  const further = [{ categories: ['allergy'], months: ['2020-01', '2020-02', '2020-03'] }];
  const terms = { categories: ['laboratory'], months: ['2020-03'], includeNew: false, further };
  await world.share('pat', 'bob', terms);
  const [consent] = await Array.fromAsync(shareConsents(source, world.now));
  expect(parseResource(consent.bytes)['provision']).toMatchObject({
    dataPeriod: { start: '2020-01-01', end: '2020-03-31' },
    provision: [
      {
        type: 'deny',
        code: [{ coding: [{ code: 'laboratory' }] }],
        dataPeriod: { start: '2020-01-01', end: '2020-02-29' },
      },
    ],
  });
});

it('does not count erased records towards a limit', async () => {
  using world = await World.open();
  const [pat, patient] = [await world.as('pat'), world.patient];
  const { recordId } = await world.write('pat', 'allergy', 'zqlatex');
  const erased = await world.write('pat', 'allergy', 'zqnuts');
  await pat.submit('record.erase', { patient, records: [erased.recordId] });
  const found = await pat.records.search({ patient, categories: ['allergy'], keywords: '*', limit: 1 });
  expect(found).toMatchObject({ hits: [{ recordId }], complete: true });
});

it('gives the extract of a later letter only to a share for treatment', async () => {
  using world = await World.open();
  const own = (await world.as('pat')).chart();
  const grants = [await world.share('pat', 'bob'), await world.share('pat', 'bob', { purpose: 'PATRQT' })];
  await own.import(letter(2020, { Allergies: 'zqpenicillin' }));
  const bob = await world.as('bob');
  const found = await Promise.all(grants.map((grant) => findExtracts(bob.chart({ grant }).records, {})));
  expect(found.map(({ length }) => length)).toEqual([1, 0]);
});

it('does not vouch for a list that a letter adds to, before there are extracts', async () => {
  using world = await World.open(5);
  const own = (await world.as('pat')).chart();
  await own.import(letter(2020, { Allergies: 'zqpenicillin' }));
  await world.share('pat', 'bob', { categories: ['allergy', 'medication'] });
  expect(await own.shares()).toMatchObject([{ incompleteLists: ['allergy'] }]);
});

it('does not take the months of a colleague’s own notes for a gap', async () => {
  using world = await World.open();
  const [own, bob] = [(await world.as('pat')).chart(), await world.as('bob')];
  const { grant } = await own.share({
    delegate: bob.keys.id,
    categories: ['allergy', 'medication', 'vital-signs'],
    expiresAtMs: world.now + DAY_MS,
    mayTreat: true,
  });
  expect((await bob.sharing.search({ grant, keywords: '*', months: ['all'] })).complete).toBe(true);
});

it('does not vouch for a list once a part of its share is revoked', async () => {
  using world = await World.open();
  const { sharing } = await world.as('pat');
  const expiresAtMs = world.now + DAY_MS;
  const grant = await world.share('pat', 'bob', { expiresAtMs });
  await world.share('pat', 'bob', { expiresAtMs, months: ['2020-01'], letter: { partOf: toHex(grant) } });
  await (await world.as('pat')).submit('grant.revoke', { grant });
  expect(await sharing.given(world.patient)).toMatchObject([
    { state: 'running', incompleteLists: ['allergy'] },
  ]);
});

it('covers the month that is still current west of Greenwich', async () => {
  using world = await World.open();
  const { sharing } = await world.as('pat');
  const today = new Date(world.now);
  world.wait((Date.UTC(today.getUTCFullYear(), today.getUTCMonth() + 1, 1, 2) - world.now) / DAY_MS);
  await world.share('pat', 'bob');
  const [share] = await sharing.given(world.patient);
  expect(share?.terms?.scope[0]?.months).toContain(monthAt(today.getTime()));
});

it('revokes every part of a share by its id, and no similar share', async () => {
  using world = await World.open();
  const { sharing } = await world.as('pat');
  const expiresAtMs = world.now + DAY_MS;
  const grant = await world.share('pat', 'bob', { expiresAtMs });
  const part = await world.share('pat', 'bob', {
    expiresAtMs,
    months: ['2020-01'],
    letter: { partOf: toHex(grant) },
  });
  await world.share('pat', 'bob', { expiresAtMs, months: ['2021-01'] });
  await sharing.revoke(grant);
  expect(await sharing.given(world.patient)).toMatchObject([{ state: 'running' }, { state: 'revoked' }]);
  // A program may revoke the parts one by one.
  expect(await outcomeOf(sharing.revoke(part))).toBe('ok');
  expect(await outcomeOf(sharing.revoke(part))).toBe('grant-revoked');
});

it('shares by the ledger of now, although its preview read the chart before a departure and a withholding', async () => {
  using world = await World.open();
  for (const doctor of ['alice', 'gp']) await world.assign(doctor);
  const [pat, bob, { patient }] = [await world.as('pat'), await world.as('bob'), world];
  const allergy = (text) => pat.chart().create({ resourceType: 'AllergyIntolerance', code: { text } });
  const hidden = await allergy('Abacavir');
  const chart = (await world.fresh('alice')).chart({ patient });
  await chart.search({});
  await chart.previewShare({ categories: ['allergy'] });
  await pat.care.endAssignment(patient, await world.id('gp'));
  await allergy('Latex');
  await pat.chart().withhold(hidden);
  const terms = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: world.now + DAY_MS };
  const { grant } = await chart.share(terms);
  const { entries } = await bob.chart({ grant }).search({ type: 'AllergyIntolerance' });
  expect(entries.map(({ resource }) => resource.code.text)).toEqual(['Latex']);
});

it('opens a grant’s terms once for concurrent callers, and again if the first of them fails', async () => {
  using world = await World.open();
  const grant = await world.share('pat', 'bob', { categories: ['allergy'], months: ['all'] });
  const { keys, home } = world.person('bob');
  const openThrice = async (abortsFirst: boolean) => {
    const first = new AbortController();
    let fetches = 0;
    const wire: typeof fetch = (url, init) => {
      if (fetchUrl(url).includes('/store/') && (fetches += 1) === 1 && abortsFirst) first.abort();
      return world.network.fetchOf(home)(url, init);
    };
    const { sharing } = world.network.clientOver(keys, wire, home);
    const callers = [{ signal: first.signal }, {}, {}].map((options) => sharing.open(grant, options));
    return { outcomes: (await Promise.allSettled(callers)).map(({ status }) => status), fetches };
  };
  expect(await openThrice(false)).toEqual({ outcomes: ['fulfilled', 'fulfilled', 'fulfilled'], fetches: 1 });
  expect(await openThrice(true)).toEqual({ outcomes: ['rejected', 'fulfilled', 'fulfilled'], fetches: 2 });
});
