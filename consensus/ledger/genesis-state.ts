import { nodesOf, type Genesis } from './genesis.ts';
import { LedgerError } from './ledger-error.ts';
import { LedgerState } from './ledger-state.ts';
import { Overlay } from './overlay.ts';
import { append } from './rules/rule.ts';
import { CONSORTIUM, readPerson, STATE } from './schema/index.ts';
import { firstAdministrator, putPerson } from './rules/people/person-entry.ts';

/**
 * The state before block 1: the institutions and their first administrators. These are active and count as registered,
 * so their next nonce is 1. Throws LedgerError('genesis-malformed') if an administrator is listed twice.
 */
export function genesisState(genesis: Genesis): LedgerState {
  const empty = new LedgerState(null);
  const state = new Overlay((key) => empty.get(key));
  const { version } = genesis;
  if (version > 1) STATE.rules.write(state, { version, fromHeight: 1, before: version });
  const nodes = nodesOf(genesis);
  for (const node of nodes) {
    const entry = { ...node, addresses: [...node.addresses], fromHeight: 1, untilHeight: null };
    STATE.institution.write(state, node.id, entry);
    append(state, 'institutions', CONSORTIUM, node.id);
  }
  const members = nodes.map(({ id, validatorKey, index }) => ({ id, validatorKey, index }));
  const first = { number: 0, fromHeight: 1, members };
  STATE.epoch.write(state, 0, first);
  STATE.schedule.write(state, { last: first, before: first });
  for (const { id: home, administrators } of genesis.institutions) {
    for (const keys of administrators) {
      const administrator = firstAdministrator(home, keys, 0);
      if (readPerson(state.get, administrator.id) !== undefined) {
        throw new LedgerError('genesis-malformed', { field: 'administrators' });
      }
      putPerson(state, administrator);
      STATE.nonce.write(state, administrator.id, { count: 1 });
    }
  }
  return empty.with(state.changes());
}
