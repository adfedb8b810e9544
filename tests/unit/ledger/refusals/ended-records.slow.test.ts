/** Acts that are valid for a patient, and refused once she is erased or her record is closed. */
import { expect, test } from 'vitest';
import { grantIdOf } from '#crypto';
import { EMERGENCY_READER, readCare, readSharing, STATE } from '#consensus/ledger';
import { card, sealing } from '../care-teams.ts';
import { link, recordId } from '../consortium.ts';
import { idOf, REGISTERED, sceneOf } from './scene.ts';

const DEATH = { reason: 'death', survivor: null };

function runningGrant(s) {
  const body = s.chain.runningGrant(s.name, 'carol', 1);
  s.ok('gp', 'grant.create', body);
  return grantIdOf(idOf('gp'), s.patient, body.nonce);
}

function deposit(s) {
  s.ok(s.name, 'emergency.share', s.chain.deposit(s.name));
  return readSharing(s.chain.get, s.patient).id;
}

/** Each kind's sender, and a function that prepares the scene and returns a valid body. The father is her guardian. */
const ACTS = {
  'access.report': ['gp', ({ patient }) => ({ patient, records: [], action: 'open' })],
  'access.search': ['specialist', (s) => ({ grant: s.share('gp') })],
  'alert.consent': ['father', ({ patient }) => ({ patient, isOn: true })],
  'alert.limits': ['gp', ({ patient }) => ({ patient, record: null, silenceHours: null, boxes: [] })],
  'assignment.accept': [
    'father',
    (s) => {
      const body = { patient: s.patient, doctor: idOf('carol') };
      s.ok('north-admin-1', 'assignment.create', body);
      return body;
    },
  ],
  'card.set': ['father', ({ patient }) => ({ patient, card: card('first card').publicKeys })],
  'care.open': ['gp', (s) => s.referral(s.teams.ward)],
  'checkpoint.set': ['gp', ({ patient }) => ({ patient, kitSerial: 0, erasures: 0, block: link('block') })],
  'emergency.allow': ['father', (s) => sealing(s.chain, EMERGENCY_READER, 'summary', s.patient)],
  'emergency.confirm': [
    'gp',
    (s) => ({ patient: s.patient, sharing: deposit(s), byPeople: 0, byDevices: 0 }),
  ],
  'emergency.request': ['bob', (s) => deposit(s) && s.chain.emergency(s.name)],
  'emergency.share': ['father', (s) => s.chain.deposit(s.name)],
  'erasure.request': ['father', ({ patient }) => ({ patient, records: null })],
  'grant.extend': [
    'gp',
    (s) => {
      const grant = runningGrant(s);
      s.ok('gp', 'keyring.start', s.chain.generation(s.name, s.name, 'gp', 'father'));
      return s.chain.extension(s.name, 'carol', grant);
    },
  ],
  'grant.treat': ['gp', (s) => ({ grant: runningGrant(s) })],
  'guardianship.create': [
    'north-admin-1',
    (s) => ({ patient: s.patient, guardian: idOf('tom'), untilMs: s.inDays(9), reason: null }),
  ],
  'keyring.give': ['gp', (s) => s.chain.gift(s.name, 'father')],
  'keyring.seal': [
    'gp',
    (s) => {
      s.ok('gp', 'care.open', s.referral(s.teams.ward));
      return sealing(s.chain, s.teams.ward, 'full', s.patient);
    },
  ],
  'keyring.supplement': [
    'gp',
    ({ patient }) => ({ patient, kitSerial: 0, supplement: { block: link('block'), after: 0 } }),
  ],
  'keyring.update': ['gp', (s) => ({ ...s.chain.keyring(s.name, 'gp'), kitSerial: 0 })],
  'record.checked': ['gp', ({ patient }) => ({ patient, height: 1 })],
  'record.withhold': [
    'gp',
    ({ patient, name }) => ({
      patient,
      records: [recordId('note', 'gp', name)],
      grant: null,
      isWithheld: true,
    }),
  ],
};

/** The ledger's answers to an act before and after `end`. */
function outcomesAround(kind, end): string[] {
  const s = sceneOf(REGISTERED);
  s.appointFather();
  s.ok('gp', 'keyring.give', s.chain.gift(s.name, 'father'));
  const [sender, prepare] = ACTS[kind];
  const body = prepare(s);
  const before = s.chain.fork().send(sender, kind, body);
  end(s);
  return [before, s.chain.send(sender, kind, body)];
}

test.each(Object.keys(ACTS))('%s is refused for an erased patient', (kind) => {
  const erase = (s) => s.chain.eraseAccount(s.name);
  expect(outcomesAround(kind, erase)).toEqual(['ok', 'person-not-active']);
});

test.each([
  'assignment.accept',
  'card.set',
  'care.open',
  'emergency.allow',
  'emergency.share',
  'grant.treat',
  'guardianship.create',
])('%s is refused for a closed record', (kind) => {
  expect(outcomesAround(kind, (s) => s.close(DEATH))).toEqual(['ok', 'record-closed']);
});

test('emergency.request is refused for a record whose closure under earlier rules left its deposit', () => {
  const close = ({ chain, patient }) =>
    chain.patch(STATE.care, [patient], { ...readCare(chain.get, patient), closure: DEATH });
  expect(outcomesAround('emergency.request', close)).toEqual(['ok', 'record-closed']);
});
