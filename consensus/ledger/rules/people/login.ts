import { equalBytes, toHex } from '#crypto';
import { readLogin, readPerson, STATE } from '../../schema/index.ts';
import { refuse, require, type Rule } from '../rule.ts';

/**
 * Links an account to a login. The account's owner cannot replace or remove the link, since that would bypass
 * the provider's control.
 */
const link: Rule<'login.link'> = ({ state, sender }, { body }) => {
  require(readLogin(state.get, sender.id) === undefined, 'wrong-status', { status: 'linked' });
  STATE.login.write(state, sender.id, body.login);
  return { patient: null, audit: null };
};

const unlink: Rule<'login.unlink'> = ({ state, sender }, { body }) => {
  const person = readPerson(state.get, body.person);
  if (person === undefined) refuse('person-unknown', { person: toHex(body.person) });
  require(equalBytes(person.home, sender.home), 'other-institution');
  require(readLogin(state.get, person.id) !== undefined, 'wrong-status', { status: 'unlinked' });
  state.remove(STATE.login.key(person.id));
  return { patient: null, persons: [person.id], audit: null };
};

export const LOGIN_RULES = {
  'login.link': link,
  'login.unlink': unlink,
};
