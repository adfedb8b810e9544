/** Teams, cards and care periods on a `Consortium` that has a network key. The capsules are real; the secrets are not. */
import { deriveCardKeys, DOMAIN, linkOf, sealLockedBox, signTagged, teamIdOf, toHex } from '#crypto';
import {
  cardConsentBytes,
  EMERGENCY_READER,
  lockedReaderOf,
  lockedReaders,
  readCare,
  readGeneration,
  readKitSerial,
  readLockedBoxes,
  readTeam,
} from '#consensus/ledger';
import { backend, id32, link, node, person } from './consortium.ts';

const DAY_MS = 86_400_000;
/** Use fixed bytes instead of random ones, because recorded chains and state roots must be deterministic. */
const steady = { ...backend, random: (length) => new Uint8Array(length).fill(1) };
const cards = new Map();
export const card = (name) =>
  cards.get(name) ?? cards.set(name, deriveCardKeys(backend, id32(name))).get(name);
export const ERNA = card('first card').id;

export const teamSettings = (name, lead, more = {}) => ({
  nonce: id32(name).slice(0, 16),
  scope: 'full',
  profile: link(name),
  successor: null,
  leads: [person(lead).id],
  ...more,
});

/** Builds a new team key for the named members. The first is the lead. */
export function teamChange(chain, team, names) {
  const { keyNumber = 0, revision = 0 } = readTeam(chain.get, team) ?? {};
  const members = names.map((name, i) => ({
    person: person(name).id,
    signKey: person(name).publicKeys.sign,
    isLead: i === 0,
    box: link(name),
  }));
  return {
    team,
    revision,
    keyNumber: keyNumber + 1,
    key: { seal: card('a team key').publicKeys.seal, backLink: id32('link') },
    members,
  };
}

export const jobs = (chain, team, jobOf) => ({
  team,
  revision: readTeam(chain.get, team)?.revision ?? 0,
  people: Object.entries(jobOf).map(([name, job]) => ({
    person: person(name).id,
    signKey: person(name).publicKeys.sign,
    job,
    rosterBox: job === 'receptionist' ? link(name) : null,
  })),
});

/** Admits a doctor and members of staff, and makes them a team. */
export function addTeam(chain, name, home, names, more = {}) {
  for (const [i, member] of names.entries()) chain.admit(member, i === 0 ? 'doctor' : 'staff', home);
  const settings = teamSettings(name, names[0], more);
  for (const n of [1, 2]) chain.must(`${home}-admin-${n}`, 'team.set', settings);
  const team = teamIdOf(chain.chainId, node(home).id, settings.nonce);
  chain.must(names[0], 'team.change', teamChange(chain, team, names));
  return team;
}

function lockedBox(chain, generation, reader) {
  const { box, capsule } = sealLockedBox(
    steady,
    { ...generation, chainId: chain.chainId, secret: id32('secret') },
    reader,
  );
  return {
    reader: reader.id,
    scope: reader.scope,
    keyNumber: reader.keyNumber,
    networkKey: reader.networkKeyNumber,
    box: linkOf('raw', box),
    capsule,
  };
}

export function sealing(chain, reader, scope = 'full', patient = ERNA) {
  const serial = readKitSerial(chain.get, patient);
  const generation = { ...readGeneration(chain.get, patient, serial), patient, serial };
  return {
    patient,
    kitSerial: serial,
    locked: [lockedBox(chain, generation, lockedReaderOf(chain.get, reader, scope))],
  };
}

export function teamStart(
  chain,
  sender,
  serial = readKitSerial(chain.get, ERNA) + 1,
  readers = lockedReaders(chain.get, ERNA, chain.timeMs),
  patient = ERNA,
) {
  const commitments = { full: id32(`full ${serial}`), summary: id32(`summary ${serial}`) };
  const generation = { patient, serial, starter: person(sender).id, commitments };
  return {
    patient,
    kitSerial: serial,
    commitments,
    backLinks: [],
    entries: [],
    supplement: null,
    locked: readers.map((reader) => lockedBox(chain, generation, reader)),
  };
}

export function consented(chain, sender, kind, body, name = 'first card') {
  const message = cardConsentBytes(
    { chainId: chain.chainId, sender: person(sender).id, kind, body },
    readCare(chain.get, body.patient).consentCount,
  );
  return { ...body, consent: signTagged(backend, DOMAIN.cardConsent, message, card(name).sign.secretKey) };
}

export const admission = (chain, sender, team, more = {}, name = 'first card') =>
  consented(
    chain,
    sender,
    'care.open',
    {
      patient: ERNA,
      kitSerial: 0,
      locked: [],
      team,
      scope: 'full',
      untilMs: chain.timeMs + 30 * DAY_MS,
      ...more,
    },
    name,
  );

export const referral = (chain, team, more = {}) => ({
  ...sealing(chain, team, more.scope, more.patient),
  team,
  scope: 'full',
  untilMs: chain.timeMs + 30 * DAY_MS,
  consent: null,
  ...more,
});

export function keyRequest(chain, reader, scope = 'full', patient = ERNA) {
  const serial = readKitSerial(chain.get, patient);
  const { boxes } = readLockedBoxes(chain.get, patient, serial);
  const position = boxes.findIndex((box) => toHex(box.reader) === toHex(reader) && box.scope === scope);
  return { networkKey: boxes[position].networkKey, items: [{ patient, serial, position }] };
}

export const enrolment = (team, name = 'first card') => ({
  patient: card(name).id,
  card: card(name).publicKeys,
  seal: card('discarded').publicKeys.seal,
  profile: null,
  identifiers: [],
  team,
  emergency: true,
});

/** A practice in the north, a ward in the east, and Erna, who is enrolled with the practice. */
export function addCareScene(chain) {
  const practice = addTeam(chain, 'practice', 'north', ['gp', 'practice nurse']);
  const ward = addTeam(chain, 'ward', 'east', ['consultant', 'day nurse', 'night nurse']);
  chain.admit('desk', 'staff', 'north');
  chain.must('desk', 'person.enrol', enrolment(practice));
  chain.must('desk', 'keyring.start', teamStart(chain, 'desk', 0));
  return { practice, ward };
}

/**
 * Commits every care team transaction kind at least once. `afterRequest` receives the id of the day nurse's
 * key request.
 */
export function useCareKinds(chain, afterRequest = (_request) => {}) {
  const { ward: team } = addCareScene(chain);
  const patient = ERNA;
  chain.must('day nurse', 'care.open', admission(chain, 'day nurse', team));
  afterRequest(chain.must('day nurse', 'key.request', keyRequest(chain, card('first card').id)));
  chain.must('day nurse', 'keyring.seal', sealing(chain, team));
  chain.must('day nurse', 'keyring.start', teamStart(chain, 'day nurse'));
  for (const sender of ['consultant', 'east-admin-1']) chain.must(sender, 'care.extend', { patient, team });
  chain.must('consultant', 'team.remove', { team, person: person('night nurse').id });
  chain.must('gp', 'care.end', { patient, team, bar: true });
  chain.must('gp', 'emergency.unshare', { patient });
  chain.must('gp', 'emergency.allow', sealing(chain, EMERGENCY_READER, 'summary'));
  chain.must(
    'north-admin-1',
    'card.consent',
    consented(chain, 'north-admin-1', 'card.consent', { patient, subject: id32('key') }),
  );
  chain.must('desk', 'card.block', { patient, card: ERNA });
  for (const sender of ['north-admin-1', 'gp'])
    chain.must(sender, 'card.set', { patient, card: card('second card').publicKeys });
  for (const sender of ['gp', 'north-admin-1'])
    chain.must(sender, 'person.close', { patient, closure: { reason: 'death', survivor: null } });
}

/** Well-formed bodies for the permission matrices, about a team that does not exist. */
export function careBodies(chain, patient) {
  const team = id32('no team');
  const unsealed = { patient, kitSerial: 0, locked: [] };
  return {
    'team.set': () => teamSettings('a team', 'alice'),
    'team.change': () => teamChange(chain, team, ['alice']),
    'team.remove': () => ({ team, person: patient }),
    'keyring.seal': () => unsealed,
    'key.request': () => ({ networkKey: 1, items: [{ patient, serial: 0, position: 0 }] }),
    'care.open': () => ({ ...unsealed, team, scope: 'full', untilMs: null, consent: null }),
    'care.extend': () => ({ patient, team }),
    'care.home': () => ({ patient, team, card: ERNA }),
    'team.accept': () => ({ team }),
    'person.details': () => ({ patient, note: link('details'), add: [], drop: [] }),
    'care.end': () => ({ patient, team, bar: true }),
    'person.enrol': () => ({ ...enrolment(team), patient }),
    'person.enrol-stay': () => ({ ...enrolment(team), patient, untilMs: chain.timeMs + DAY_MS }),
    'team.assign': () => jobs(chain, team, { alice: 'program' }),
    'team.link': () => ({ team, number: 1, keyNumber: 2, box: link('link') }),
    'roster.set': () => ({ team, patient, keyNumber: 1, entry: link('entry') }),
    'team.check': () => ({ team, throughMs: 1 }),
    'card.set': () => ({ patient, card: card('second card').publicKeys }),
    'card.block': () => ({ patient, card: ERNA }),
    'card.consent': () => ({ patient, subject: team, consent: null }),
    'person.close': () => ({ patient, closure: { reason: 'death', survivor: null } }),
    'emergency.allow': () => unsealed,
  };
}
