/** Patients who never sign in: enrolment at a desk, the card, and closing a record after a death or a duplicate. */
import { areCardKeys, cardIdOf, equalBytes, isSealPublicKey, toHex, type CardPublicKeys } from '#crypto';
import { SIGNATURE_BYTES } from '../bounds.ts';
import { homeTeamDoctors, isSameId } from '../carers.ts';
import { readCare, readNewestNetworkKey, readPerson, STATE, type Person } from '../schema/index.ts';
import {
  endEmergencyCare,
  isPatientAsReader,
  requireOpenRecord,
  updateCare,
  useCardConsent,
} from './care-entry.ts';
import { requireWorkingTeam } from './care.ts';
import { administratorOf, completesJointAct } from './joint-act.ts';
import { identify, putPerson } from './person.ts';
import {
  includesId,
  isNamedReader,
  isReader,
  objectors,
  refuse,
  require,
  requirePatient,
  type Rule,
  type Run,
} from './rule.ts';

/** A point of small order, under which no signature verifies. */
const NO_KEY = new Uint8Array(32);

/** An unclaimed patient cannot sign, and counts as recovered: she gets keys only by a gift, once she has claimed her account. */
const enrol: Rule<'person.enrol'> = (run, { body }) => {
  const { state, sender, context, hash } = run;
  const { height, timeMs } = context;
  const team = requireWorkingTeam(run, body.team, 'full');
  require(equalBytes(team.home, sender.home), 'other-institution');
  const id = requireNewCard(run, body.card);
  require(equalBytes(id, body.patient) && isSealPublicKey(body.seal), 'keys-invalid');
  const patient: Person = {
    id,
    role: 'patient',
    home: sender.home,
    keys: { sign: NO_KEY, seal: body.seal, delegate: NO_KEY, possession: new Uint8Array(SIGNATURE_BYTES) },
    profile: body.profile,
    owner: null,
    status: 'active',
    approvals: [sender.id],
    registeredHeight: height,
    decidedHeight: height,
    reason: null,
    pendingPosition: null,
  };
  if (body.identifiers.length > 0) identify(run, patient, body.identifiers);
  putPerson(state, patient);
  STATE.recovered.write(state, id, { height, previous: height });
  STATE.card.write(state, id, body.card);
  updateCare(run, id, {
    periods: [
      {
        team: team.id,
        scope: 'full',
        ground: 'enrolment',
        openedBy: sender.id,
        card: null,
        referrers: [],
        consentedAtMs: timeMs,
        sinceMs: timeMs,
        height,
        untilMs: null,
      },
    ],
    card: id,
    emergency: body.emergency ? hash : null,
    emergencyHeight: height,
    enrolment: { by: sender.id, timeMs },
  });
  return { patient: id, persons: team.members.map(({ person }) => person), audit: { subject: team.id } };
};

const setCard: Rule<'card.set'> = (run, transaction) => {
  const { state } = run;
  const { patient, card } = transaction.body;
  const { home } = requirePatient(run, patient);
  requireOpenRecord(run, patient);
  const id = requireNewCard(run, card);
  if (!isPatientAsReader(run, patient)) {
    require(!isNamedReader(run, patient, patient), 'not-permitted');
    const isHomeDoctor = (person: Person): boolean =>
      includesId(homeTeamDoctors(state.get, patient), person.id);
    if (!completesJointAct(run, transaction, home, [isHomeDoctor, administratorOf(home)]))
      return { patient, audit: null };
  }
  STATE.card.write(state, id, card);
  replaceCard(run, patient, id);
  return { patient, audit: {} };
};

const blockCard: Rule<'card.block'> = (run, { body: { patient, card } }) => {
  const { state, sender } = run;
  const { home } = readPerson(state.get, patient) ?? refuse('person-unknown', { person: toHex(patient) });
  const persons = objectors(run, patient);
  const isDesk = sender.role !== 'patient' && sender.status === 'active' && equalBytes(sender.home, home);
  require(isDesk || includesId(persons, sender.id), 'not-permitted');
  require(isSameId(readCare(state.get, patient).card, card), 'card-blocked');
  replaceCard(run, patient, null);
  return { patient, persons, audit: {} };
};

/** The former card may be in other hands, so what it consented to lapses, and the care that it opened is not extended alone. */
function replaceCard(run: Run, patient: Uint8Array, card: Uint8Array | null): void {
  const care = readCare(run.state.get, patient);
  updateCare(run, patient, {
    card,
    consent: care.consent?.isByCard ? null : care.consent,
    needsOutsideApproval: care.needsOutsideApproval || care.card !== null,
    starts: { count: 0, sinceMs: 0 },
  });
}

const recordConsent: Rule<'card.consent'> = (run, transaction) => {
  const { patient, subject, consent } = transaction.body;
  const { home } = requirePatient(run, patient);
  require(readCare(run.state.get, patient).enrolment !== null, 'wrong-status', { status: 'claimed' });
  if (consent === null) require(!equalBytes(home, run.sender.home), 'own-case');
  else useCardConsent(run, transaction, consent);
  updateCare(run, patient, { consent: { subject, isByCard: consent !== null } });
  return { patient, persons: objectors(run, patient), audit: { action: consent && 'card' } };
};

/** Nothing is erased and no readers are merged, so a mistake can be undone. The card and emergency access stay off then. */
const closeRecord: Rule<'person.close'> = (run, transaction) => {
  const { patient, closure } = transaction.body;
  const { home } = requirePatient(run, patient);
  const survivor = closure?.survivor ?? null;
  require((closure?.reason === 'duplicate') === (survivor !== null) &&
    !isSameId(survivor, patient), 'malformed', { field: 'survivor' });
  if (survivor !== null) requireOpenRecord(run, requirePatient(run, survivor).id);
  const isDoctor = ({ id, role }: Person): boolean =>
    role === 'doctor' && isReader(run, patient, id) && isReader(run, survivor ?? patient, id);
  if (!completesJointAct(run, transaction, home, [isDoctor, administratorOf(home)]))
    return { patient, audit: null };
  if (closure !== null) {
    replaceCard(run, patient, null);
    endEmergencyCare(run, patient);
  }
  updateCare(run, patient, { closure });
  return { patient, persons: objectors(run, patient), audit: { subject: survivor } };
};

function requireNewCard({ state }: Run, card: CardPublicKeys): Uint8Array {
  require(readNewestNetworkKey(state.get) !== undefined, 'no-network-key');
  require(areCardKeys(card), 'keys-invalid');
  const id = cardIdOf(card);
  require(STATE.card.read(state.get, id) === undefined, 'keys-used');
  return id;
}

export const CARD_RULES = {
  'person.enrol': enrol,
  'card.set': setCard,
  'card.block': blockCard,
  'card.consent': recordConsent,
  'person.close': closeRecord,
};
