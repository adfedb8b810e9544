/** What some transaction kinds need beyond the matrix fixture before anybody can send them about Maria. */
import { EMERGENCY_READER, RULES, type Bodies, type TransactionKind } from '#consensus/ledger';
import { addTeam, admission, card, keyRequest, referral, sealing } from '../care-teams.ts';
import { DAY_MS, link, node, person, recordId, type Consortium } from '../consortium.ts';

export interface Scene<Body = unknown> {
  /** Senders besides those of the fixture, by role. */
  readonly actors?: Readonly<Record<string, string>>;
  /** Replaces the fixture's body. */
  readonly body?: (sender: string) => Body;
}

const patient = person('maria').id;
const CARD = 'card of maria';
const NEW_KEYS = 'recovered once more';
const WARD = { 'team-doctor': 'consultant', 'team-nurse': 'nurse' };

/** Each scene is played while Maria is active, on a chain of its own. */
export const SCENES: { readonly [K in TransactionKind]?: (chain: Consortium) => Scene<Bodies[K]> } = {
  'roster.set': (chain) => onWard(chain, (team) => ({ team, patient, keyNumber: 1, entry: link('entry') })),
  'key.request': (chain) => onWard(chain, (team) => keyRequest(chain, team, 'full', patient)),
  'care.extend': (chain) => onWard(chain, (team) => ({ patient, team })),
  'care.end': (chain) => onWard(chain, (team) => ({ patient, team, bar: false })),
  // The ward admits her by card, and everybody else refers her.
  'care.open': (chain) => {
    const team = addWard(chain);
    issueCard(chain);
    const referred = referral(chain, team, { patient });
    const body = (sender: string) =>
      Object.values(WARD).includes(sender) ? admission(chain, sender, team, { patient }, CARD) : referred;
    return { actors: WARD, body };
  },
  'card.block': (chain) => {
    issueCard(chain);
    return { body: () => ({ patient, card: card(CARD).id }) };
  },
  'emergency.allow': (chain) => ({ body: () => sealing(chain, EMERGENCY_READER, 'summary', patient) }),
  'person.receive': (chain) => {
    chain.must('maria', 'person.move', { patient, home: node('west').id, profile: null });
    chain.timeMs += 4 * DAY_MS;
    return { actors: { 'new-administrator': 'west-admin-1' } };
  },
  'recovery.veto': inRecovery,
  'person.erase': afterWait,
  'record.erase': (chain) => {
    chain.must('maria', 'record.anchor', chain.anchor('maria', 'maria', { 'her own': [] }));
    return { body: () => ({ patient, records: [recordId('her own', 'maria', 'maria')] }) };
  },
  'recovery.finish': inRecovery,
  'recovery.endorse': (chain) => {
    inRecovery(chain);
    chain.must('suspended doctor of maria', 'recovery.veto', { person: patient });
    return {
      actors: { 'other-administrator': 'west-admin-1' },
      body: () => ({ person: patient, key: person(NEW_KEYS).publicKeys.sign }),
    };
  },
  'recovery.unshare': (chain) => {
    chain.must('maria', 'recovery.share', chain.recoveryDeposit('maria', 3));
    return {};
  },
};

const addWard = (chain: Consortium): Uint8Array => addTeam(chain, 'ward', 'north', Object.values(WARD));

function onWard<Body>(chain: Consortium, bodyFor: (team: Uint8Array) => Body): Scene<Body> {
  const team = addWard(chain);
  chain.must('alice', 'care.open', referral(chain, team, { patient }));
  return { actors: WARD, body: () => bodyFor(team) };
}

function issueCard(chain: Consortium): void {
  chain.must('maria', 'card.set', { patient, card: card(CARD).publicKeys });
  chain.must('maria', 'keyring.seal', sealing(chain, card(CARD).id, 'full', patient));
}

/** Waits until the fixture's request to erase her account is due. */
function afterWait(chain: Consortium): Scene<never> {
  if (chain.rules >= RULES.erasuresWait) chain.timeMs += 7 * DAY_MS;
  return {};
}

/** Starts a recovery, and waits until it can be finished. */
function inRecovery(chain: Consortium): Scene<never> {
  chain.must('north-admin-2', 'recovery.start', { person: patient, ...chain.keyChange('maria', NEW_KEYS) });
  chain.timeMs += 8 * DAY_MS;
  return {};
}
