import { expect, test } from 'vitest';
import { readLogin, RULES } from '#consensus/ledger';
import { addStandardActors, Consortium, genesisOf, id32, person } from '../consortium.ts';

const alice = person('alice').id;
const login = id32('login');
const base = addStandardActors(new Consortium(genesisOf('test', RULES.logins)));

test('only an administrator of the home institution can remove a login link', () => {
  const chain = base.fork();
  chain.must('alice', 'login.link', { login });
  expect(chain.send('alice', 'login.link', { login: id32('another') })).toBe('wrong-status');
  expect(chain.send('alice', 'login.unlink', { person: alice })).toBe('role-not-allowed');
  expect(chain.send('east-admin-1', 'login.unlink', { person: alice })).toBe('other-institution');
  expect(readLogin(chain.get, alice)).toEqual(login);
  chain.must('north-admin-1', 'login.unlink', { person: alice });
  expect(readLogin(chain.get, alice)).toBeUndefined();
  expect(chain.send('north-admin-1', 'login.unlink', { person: alice })).toBe('wrong-status');
  expect(chain.send('alice', 'login.link', { login: id32('another') })).toBe('ok');
});

test('a login link survives a key change', () => {
  const chain = base.fork();
  chain.must('alice', 'login.link', { login });
  chain.must('alice', 'person.rotate-keys', chain.keyChange('alice', 'new keys'));
  expect(readLogin(chain.get, alice)).toEqual(login);
});

test.each(['maria', 'north-admin-1'])('%s cannot link a login', (name) => {
  expect(base.fork().send(name, 'login.link', { login })).toBe('role-not-allowed');
});
