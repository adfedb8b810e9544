import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { responseResources } from './router-fixture.ts';
import { entryStatuses, mrn, openWard, person, postEntry, putEntry, result, to, type Ward } from './ward.ts';

const CONDITION = 'identifier=urn:mrn|Ann';
const BY_NUMBER = `Patient?${CONDITION}`;

let ward: Ward;
beforeAll(async () => {
  ward = await openWard();
  await ward.put(person('Ann', { id: 'p1' }));
  await ward.put(result(ward.a, 'kept', { id: 'kept' }));
});
afterAll(() => ward.router.close());

const put = (resource: object, url: string) => ({ resource, request: { method: 'PUT', url } });
const specimen = (fullUrl: string) => postEntry({ resourceType: 'Specimen', subject: to(ward.a) }, fullUrl);

describe("a batch that describes a stranger under a patient's number or id", () => {
  const zed = person('Zed', { identifier: [mrn('Ann')], birthDate: '1950-01-01' });

  it.each([
    ['a conditional create', postEntry(zed, undefined, CONDITION)],
    ['a conditional update', put(zed, BY_NUMBER)],
    ['a condition alone', put(person('Zed'), BY_NUMBER)],
    ['a create', postEntry(zed)],
    ['an invalid create', postEntry({ ...zed, active: 'yes' })],
    ['an update without an id', put(person('Zed'), 'Patient/p1')],
  ])('changes nothing in her record: %s', async (name, stranger) => {
    const subjects = [to(BY_NUMBER), to('Patient/p1'), to(ward.a), { identifier: mrn('Ann') }];
    const answer = await ward.batch(
      postEntry(result(ward.b, name)),
      ...subjects.map((subject) => postEntry(result('', name, { subject }))),
      specimen('urn:uuid:s'),
      postEntry(result(ward.a, name, { specimen: to('urn:uuid:s') })),
      { request: { method: 'DELETE', url: 'Observation/kept' } },
      stranger,
    );
    expect(entryStatuses(answer).slice(0, -1)).toEqual([201, 422, 422, 422, 422, 422, 422, 422]);
    expect(await ward.total(`Observation?patient=${ward.a}`)).toBe(1);
  });

  it('still stores her results if her own Patient is refused for its further details', async () => {
    const moved = postEntry(person('Ann', { address: [{ city: 'Lund' }] }));
    expect(entryStatuses(await ward.batch(moved, postEntry(result(BY_NUMBER, 'hers'))))).toEqual([409, 201]);
  });
});

describe('linked entries', () => {
  const culture = (id: string, status: string, more = {}) =>
    result(ward.a, 'Culture', { id, status, identifier: [{ system: 'urn:order', value: id }], ...more });
  const on = (url: string) => ({ specimen: to(url) });
  const statusOf = async (id: string) => (await ward.get(`Observation/${id}`)).body;

  it('keep their place among the updates of one resource', async () => {
    await ward.batch(
      specimen('urn:uuid:s'),
      postEntry(person('Ann'), 'urn:uuid:ann', CONDITION),
      putEntry(culture('first', 'preliminary', on('urn:uuid:s'))),
      putEntry(culture('first', 'final')),
      putEntry(culture('last', 'preliminary')),
      putEntry(culture('last', 'final', { subject: to('urn:uuid:ann') })),
      putEntry(culture('found', 'preliminary', on('urn:uuid:s'))),
      put(culture('found', 'final'), 'Observation?identifier=urn:order|found'),
    );
    for (const id of ['first', 'last', 'found'])
      expect(await statusOf(id)).toMatchObject({ id, status: 'final' });
  });

  const remove = (url: string) => ({ request: { method: 'DELETE', url } });
  const byOrder = (id: string) => `Observation?identifier=urn:order|${id}`;

  it.each([
    ['d1', 'Observation/d1', 'Observation/d1'],
    ['d2', 'Observation/d2', byOrder('d2')],
    ['d3', byOrder('d3'), 'Observation/d3'],
    ['d4', byOrder('d4'), byOrder('d4')],
  ])('leave %s deleted after PUT %s and DELETE %s', async (id, updated, deleted) => {
    await ward.put(culture(id, 'preliminary'));
    const answer = await ward.batch(put(culture(id, 'final'), updated), remove(deleted));
    expect(entryStatuses(answer)).toEqual([200, 204]);
    expect((await ward.get(`Observation/${id}`)).status).toBe(410);
  });

  it('draw no write ahead of its patient for the sake of a deletion', async () => {
    const answer = await ward.batch(
      putEntry(result('Patient/newcomer', 'Culture', { id: 'd5' })),
      remove('Observation/d5'),
      putEntry(person('Nell', { id: 'newcomer' })),
    );
    expect(entryStatuses(answer)).toEqual([201, 204, 201]);
  });

  it('refuse an earlier update that cannot run first', async () => {
    const answer = await ward.batch(
      putEntry(culture('x', 'preliminary', on('urn:uuid:1'))),
      putEntry(culture('y', 'preliminary', on('urn:uuid:2'))),
      putEntry(culture('x', 'final', on('urn:uuid:2'))),
      putEntry(culture('y', 'final', on('urn:uuid:1'))),
      specimen('urn:uuid:1'),
      specimen('urn:uuid:2'),
    );
    expect(entryStatuses(answer).slice(0, 4)).toEqual([409, 201, 201, 200]);
    for (const id of ['x', 'y']) expect(await statusOf(id)).toMatchObject({ id, status: 'final' });
  });

  it.each([
    ['POST', 'Observation'],
    ['PUT', 'Observation?identifier=urn:order|new'],
  ])('prefer the entry of a %s to a stored resource with the id in its address', async (method, url) => {
    const answer = await ward.batch(
      {
        fullUrl: 'http://sender.test/Observation/kept',
        resource: result(ward.a, method),
        request: { method, url },
      },
      postEntry(result(ward.a, `after ${method}`, { derivedFrom: [to('Observation/kept')] })),
    );
    const [target, linked] = responseResources(answer);
    expect(linked).toMatchObject({ derivedFrom: [to(`Observation/${target?.id}`)] });
  });
});
