import { expect, test } from 'vitest';
import { readAudit, readAuditCount, readIdentified, readIdentifiers, readPerson } from '#consensus/ledger';
import { addStandardActors, Consortium, genesisOf, id32, link, node, person } from '../consortium.ts';

const correction = (name: string, tags: string[] | null = null) => ({
  person: person(name).id,
  profile: link('corrected'),
  identifiers: tags?.map((tag) => id32(tag)) ?? null,
});
const consortium = () => addStandardActors(new Consortium(genesisOf('test', 4)));
const maria = person('maria').id;

test('a correction changes only the profile, and is recorded in the patient’s audit list', () => {
  const chain = consortium();
  const before = readPerson(chain.get, maria);
  chain.must('north-admin-1', 'person.correct', correction('maria'));
  expect(readPerson(chain.get, maria)).toEqual({ ...before, profile: link('corrected') });
  expect(readAudit(chain.get, maria, readAuditCount(chain.get, maria) - 1)).toMatchObject({
    kind: 'person.correct',
    actor: person('north-admin-1').id,
  });
});

test('a correction can keep, replace or drop identifiers, but cannot take another patient’s', () => {
  const chain = consortium();
  chain.register('pia', 'patient', 'north');
  chain.must('north-admin-1', 'person.approve', {
    person: person('pia').id,
    reason: null,
    identifiers: [id32('pia')],
  });
  const correct = (tags: string[] | null) =>
    chain.send('north-admin-1', 'person.correct', correction('maria', tags));
  expect([['old'], ['new'], ['new'], null, ['pia']].map(correct)).toEqual([
    'ok',
    'ok',
    'ok',
    'ok',
    'identifier-taken',
  ]);
  expect(readIdentifiers(chain.get, maria)).toEqual([id32('new')]);
  expect(readIdentified(chain.get, node('north').id, id32('old'))).toBeUndefined();
  expect(correct([])).toBe('ok');
  expect(readIdentifiers(chain.get, maria)).toEqual([]);
});

test('a professional, an erased patient or another institution’s patient cannot be renamed', () => {
  const chain = consortium();
  const correct = (by: string, whom: string) => chain.send(by, 'person.correct', correction(whom));
  expect(correct('north-admin-1', 'alice')).toBe('not-a-patient');
  expect(correct('north-admin-1', 'north-admin-2')).toBe('not-a-patient');
  expect(correct('south-admin-1', 'maria')).toBe('other-institution');
  chain.must('maria', 'person.erase', { patient: maria });
  expect(correct('north-admin-1', 'maria')).toBe('person-not-active');
});

test('a founding administrator can correct her own name, but one who was approved later cannot', () => {
  const chain = consortium();
  const rename = (name: string) => chain.send(name, 'person.correct', correction(name));
  expect([rename('north-admin-1'), rename('north-admin-1')]).toEqual(['ok', 'ok']);
  chain.register('later', 'administrator', 'north');
  for (const by of ['north-admin-1', 'north-admin-2'])
    chain.must(by, 'person.approve', { person: person('later').id, reason: null });
  expect(rename('later')).toBe('own-case');
});
