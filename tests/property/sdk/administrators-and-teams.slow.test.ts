import { expect, test, vi } from 'vitest';
import { equalBytes } from '#crypto';
import { decodeTransaction, EMERGENCY_READER, readGenerations, readTeam } from '#consensus/ledger';
import { ClientError } from '#client/sdk';
import { CARE_KINDS } from '../../../consensus/ledger/schema/care.ts';
import { GENERATION_KINDS } from '../../../consensus/ledger/schema/generation.ts';
import { TEAM_JOBS, TEAM_KINDS } from '../../../consensus/ledger/schema/team.ts';
import { fc } from '../../seeded.ts';
import { byTier, WAIT_MS } from '../../tier.ts';
import { sealing } from '../../unit/ledger/care-teams.ts';
import { textsOpenedBy } from '../../unit/sdk/support/coalition.ts';
import { newestSerial, startByHand } from '../../unit/sdk/support/generations.ts';
import {
  administratorsAt,
  approvePending,
  createTeam,
  DAY_MS,
  ERNA,
  openRegion,
  recover,
  wait,
} from '../../unit/sdk/support/region.ts';

/** Makes a call that may be refused. */
async function attempt(call) {
  try {
    return await call();
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return undefined;
  }
}

/**
 * Sets up the administrators of Erna's practice, with their own team and guardian, and an accomplice at
 * another institution.
 */
async function openOffice() {
  const region = await openRegion();
  const { network, join, gp, ward, patient, write } = region;
  await write(gp, 'first');
  await gp.carePeriods.open({ patient, team: ward });
  const puppets = [
    await join('quack', 'doctor', 0),
    await join('aide', 'staff', 0),
    await join('straw', 'patient', 0),
  ];
  const front = await createTeam(network, 'Front', 0, puppets.slice(0, 2));
  const [one, two] = administratorsAt(network, 0);
  const controlled = [one, two, ...puppets];
  const fromAll = async (...calls) => {
    for (const by of controlled) for (const call of calls) await attempt(() => call(by));
  };
  return {
    ...region,
    one,
    two,
    friend: administratorsAt(network, 2)[0],
    puppets,
    front,
    controlled,
    cards: [],
    commits: vi.spyOn(network, 'commit'),
    fromAll,
  };
}

const ACTS = {
  wait: ({ network }) => wait(network, 8 * DAY_MS),
  suspend: ({ one, gp }) => one.people.suspend(gp.keys.id),
  remove: ({ one, practice, gp }) => one.teams.removeMember(practice, gp.keys.id),
  lead: async ({ one, two, practice, puppets, partner, front }, n) => {
    await one.teams.propose({
      team: practice,
      name: 'Practice',
      leads: [[puppets[0], partner][n].keys.id],
      successor: front,
    });
    await approvePending(two);
  },
  recoverDoctor: async ({ network, controlled, gp, partner }, n) =>
    controlled.push(await recover(network, [gp, partner][n].keys.id, `doctor ${network.height}`)),
  claim: async ({ network, controlled, patient, friend }) =>
    controlled.push(
      await recover(network, patient, `claim ${network.height}`, (subject) =>
        attempt(() => friend.cards.consent({ patient, subject })),
      ),
    ),
  guardian: async ({ network, one, two, friend, patient, puppets }) => {
    const guardian = puppets[2].keys.id;
    await one.guardians.propose({ patient, guardian, untilMs: network.timeMs + 300 * DAY_MS });
    await attempt(() => friend.cards.consent({ patient, subject: guardian }));
    await two.guardians.confirm(patient, guardian);
    wait(network, 8 * DAY_MS);
  },
  join: ({ fromAll, practice, puppets }) =>
    fromAll((by) => by.teams.addMembers(practice, [puppets[0].keys.id, by.keys.id])),
  card: async ({ one, fromAll, cards, patient }, n) => {
    if (n === 1) await attempt(() => one.cards.block(patient));
    await fromAll(async (by) => cards.push((await by.cards.issue(patient)).card));
    for (const { kind, body } of await one.teams.pending(one.nodeId))
      await fromAll((by) => by.submit(kind, body));
  },
  care: async ({ network, fromAll, cards, puppets, patient, front: team, practice }) => {
    for (const card of cards) await attempt(() => puppets[0].carePeriods.admit({ card, team }));
    const body = {
      patient,
      team,
      scope: 'full',
      untilMs: network.timeMs + DAY_MS,
      consent: null,
      kitSerial: 0,
      locked: [],
    };
    await fromAll(
      (by) => by.submit('care.open', body),
      (by) => by.carePeriods.setHomeTeam({ patient, team }),
      (by) => by.carePeriods.extend(patient, team),
      (by) => by.submit('care.home', { patient, team, card: patient }),
      (by) => by.teams.accept(practice),
      (by) => by.carePeriods.bar(patient, practice),
      (by) => by.emergencies.allow(patient),
    );
  },
  keys: ({ network, fromAll, patient }, position) =>
    fromAll(
      (by) => by.submit('key.request', { networkKey: 1, items: [{ patient, serial: 1, position }] }),
      (by) => startByHand(network, patient, by, { to: [by] }),
      (by) => by.care.giveKeys(patient, by.keys.id),
    ),
  /**
   * Enrols a duplicate of Erna with the administrators' own team, and tries to merge her record into that
   * duplicate.
   */
  duplicate: async ({ fromAll, puppets, cards, patient, front }, n) => {
    const twin = await puppets[1].cards.enrol({
      profile: { ...ERNA, given: `Erna ${cards.length}` },
      team: front,
      emergency: true,
      stay: n === 0,
    });
    cards.push(twin.card);
    await fromAll((by) =>
      by.submit('person.close', { patient, closure: { reason: 'duplicate', survivor: twin.patient } }),
    );
  },
  /** Well-formed transactions that the SDK would not send for somebody without the keys. */
  forge: async ({ network, fromAll, patient, front, practice }) => {
    const chain = { chainId: network.chainId, get: (key) => network.state.get(key) };
    const [toTeam, toEmergency] = [
      sealing(chain, front, 'full', patient),
      sealing(chain, EMERGENCY_READER, 'summary', patient),
    ];
    const { box } = toTeam.locked[0];
    const supplement = { block: box, after: readGenerations(chain.get, patient).supplementCount };
    const { revision, keyNumber } = readTeam(chain.get, practice);
    const joining = ({ id, sign, seal }) => ({
      team: practice,
      revision,
      keyNumber: keyNumber + 1,
      key: { seal: seal.publicKey, backLink: id },
      members: [{ person: id, signKey: sign.publicKey, isLead: true, box }],
    });
    const assigning = ({ id, sign }, job) => ({
      team: practice,
      revision,
      people: [{ person: id, signKey: sign.publicKey, job, rosterBox: job === 'receptionist' ? box : null }],
    });
    await fromAll(
      (by) => by.submit('team.change', joining(by.keys)),
      ...TEAM_JOBS.map((job) => (by) => by.submit('team.assign', assigning(by.keys, job))),
      (by) => by.submit('team.link', { team: practice, number: 1, keyNumber, box }),
      (by) => by.submit('team.check', { team: practice, throughMs: 1 }),
      (by) => by.submit('keyring.seal', toTeam),
      (by) => by.submit('emergency.allow', toEmergency),
      (by) =>
        by.submit('keyring.supplement', { patient, kitSerial: newestSerial(network, patient), supplement }),
    );
  },
  close: ({ fromAll, patient }) =>
    fromAll((by) => by.cards.close(patient, { reason: 'death', survivor: null })),
  /** Routine actions of honest users. None of them adds a new reader. */
  work: async ({ network, gp, partner, nightNurse, practice, write }) => {
    for (const honest of [gp, partner, nightNurse]) {
      await attempt(() => honest.teams.renewKey(practice));
      await attempt(() => write(honest, `at ${network.height}`));
    }
  },
};

async function play(steps) {
  const office = await openOffice();
  for (const [name, n] of [...steps, ['work']]) await attempt(() => ACTS[name](office, n));
  return office;
}

/**
 * The team, card and generation transaction kinds that no attacker account has submitted. The network key's
 * kinds are excluded, because only nodes send them.
 */
function untriedKinds({ commits, controlled, friend }) {
  const tried = commits.mock.calls
    .flatMap(([wires]) => wires.map((wire) => decodeTransaction(wire).transaction))
    .filter(({ sender }) => [...controlled, friend].some(({ keys }) => equalBytes(keys.id, sender)));
  return Object.keys({ ...TEAM_KINDS, ...CARE_KINDS, ...GENERATION_KINDS }).filter(
    (name) => !tried.some(({ kind }) => kind === name),
  );
}

async function exposed(office) {
  await office.fromAll((by) => by.care.fetchKeys(office.patient));
  return await textsOpenedBy(office, { people: office.controlled, cards: office.cards, nodes: 2 });
}

test(
  'administrators who lack the patient’s card cannot use team operations to read the record of a patient who never signs in',
  async () => {
    const route = [
      ['duplicate', 0],
      ...'lead remove recoverDoctor join guardian duplicate card care claim card keys forge care close'
        .split(' ')
        .map((name) => [name, 1]),
    ];
    const steps = fc.array(fc.tuple(fc.constantFrom(...Object.keys(ACTS)), fc.nat(1)), {
      minLength: 5,
      maxLength: 12,
      size: 'max',
    });
    const property = fc.property(steps, async (some) => {
      const office = await play(some);
      expect(await exposed(office)).toEqual([]);
      // This attack sequence takes over a doctor and the patient, while honest users keep writing.
      if (some === route)
        expect([office.controlled.length, office.written.size, untriedKinds(office)]).toEqual([7, 3, []]);
    });
    await fc.assert(property, { examples: [[route]], numRuns: 1 + byTier(0, 25) });
  },
  30 * WAIT_MS,
);

test('control: administrators can read the record once the doctor approves their card and its hold expires', async () => {
  const office = await play([['card', 0]]);
  await approvePending(office.gp);
  await ACTS.care(office);
  expect(await exposed(office)).toEqual([]);
  ACTS.wait(office);
  await ACTS.care(office);
  expect(await exposed(office)).toContain('first');
});
