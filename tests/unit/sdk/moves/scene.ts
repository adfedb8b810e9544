/** Four institutions on the in-memory network, each with two administrators and a team of two doctors. */
import { expect } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import { readCare, RULES_KNOWN } from '#consensus/ledger';
import { ClientError } from '#client/sdk';
import { registerAndApprove } from '../support/clinic.ts';
import { FakeNetwork } from '../support/fake-network.ts';
import {
  admitNextNode,
  advanceBlocks,
  approveProposal,
  FakeResharing,
} from '../support/membership-changes.ts';
import { createNetworkKey } from '../support/network-key.ts';
import { administratorsAt, approvePending, createTeam, DAY_MS, recover, wait } from '../support/region.ts';

export const DEATH = { reason: 'death', survivor: null };
export const identityOf = ({ family, given, birthDate }) => ({
  familyName: family,
  givenNames: given,
  birthDate,
});

/** Checks that the call is refused, and why. */
export async function refused(reason: string, call: Promise<unknown>): Promise<void> {
  const outcome = await call.then(
    () => 'accepted',
    (error: unknown) => (error instanceof ClientError ? (error.reason ?? error.code) : error),
  );
  expect.soft(outcome).toBe(reason);
}

export class Scene {
  #enrolled = 0;

  constructor(network, [north, east, south, west]) {
    Object.assign(this, { network, north, east, south, west });
  }

  static async open(rules = RULES_KNOWN) {
    const network = new FakeNetwork(await createNativeBackend(), 4, rules);
    // Months pass in these scenes, so a client would otherwise ask its user to confirm new members.
    const plain = network.client.bind(network);
    network.client = (keys, options) => plain(keys, { members: 'trust-node', ...options });
    await createNetworkKey(network);
    const places = [];
    for (const node of [0, 1, 2, 3]) {
      const doctor = await registerAndApprove(network, `doctor ${node}`, 'doctor', node);
      const partner = await registerAndApprove(network, `partner ${node}`, 'doctor', node);
      const [admin, second] = administratorsAt(network, node);
      await admin.identities.ensureKey();
      const team = await createTeam(network, `Team ${node}`, node, [doctor, partner]);
      places.push({ node, id: network.nodes[node].id, doctor, partner, admin, second, team });
    }
    return new Scene(network, places);
  }

  days(count) {
    wait(this.network, count * DAY_MS);
  }

  register(name, node = 0, profile?) {
    return registerAndApprove(this.network, name, 'patient', node, profile);
  }

  /** Enrols a patient who can be found by name, by default as a home patient of north. */
  async enrol(given, more = {}, { doctor, team } = this.north) {
    const birthDate = new Date(++this.#enrolled * DAY_MS).toISOString().slice(0, 10);
    const profile = { family: 'Sandvik', given, birthDate, number: `N-${this.#enrolled}`, ...more.profile };
    const { identifiers } = await doctor.identities.check(doctor.keys.id, identityOf(profile));
    return {
      ...(await doctor.cards.enrol({ team, emergency: true, identifiers, ...more, profile })),
      profile,
    };
  }

  write(client, patient, text) {
    return client.chart({ patient }).create({ resourceType: 'AllergyIntolerance', code: { text } });
  }

  /** The allergies that somebody reads on a new device. */
  async read({ keys }, patient) {
    const { entries } = await this.network
      .client(keys)
      .chart({ patient })
      .search({ type: 'AllergyIntolerance' });
    return entries.map(({ resource }) => resource.code.text).toSorted();
  }

  async findByName({ profile }) {
    const { matches } = await this.west.doctor.identities.find(identityOf(profile), { emergency: true });
    return matches.map(({ person }) => person);
  }

  async close(first, second, patient, closure) {
    for (const one of [first, second]) await one.cards.close(patient, closure);
  }

  closureOf(patient) {
    return readCare((key) => this.network.state.get(key), patient).closure?.reason ?? 'open';
  }

  /** A patient with an account, whom east's ward has recorded as dead and then discharged. */
  async declaredDead(name, before = async (_client) => {}) {
    const { north, east } = this;
    const client = await this.register(name);
    const patient = client.keys.id;
    await this.write(client, patient, 'Penicillin');
    const { card } = await client.cards.issue(patient);
    await before(client);
    await east.doctor.carePeriods.admit({ card, team: east.team });
    await this.close(east.doctor, north.admin, patient, DEATH);
    await this.write(east.doctor, patient, 'Late result');
    await east.doctor.carePeriods.end(patient, east.team);
    return { client, patient, card };
  }

  recover(patient, name, meanwhile, { node } = this.north) {
    return recover(this.network, patient, name, meanwhile, node);
  }

  async appoint(patient, { keys }, { admin, second } = this.north) {
    await admin.guardians.propose({
      patient,
      guardian: keys.id,
      untilMs: this.network.timeMs + 700 * DAY_MS,
    });
    await second.guardians.confirm(patient, keys.id);
  }

  /** Names the successor of north's team. */
  async nameSuccessor(successor = this.east.team) {
    const { admin, second, doctor, team } = this.north;
    await admin.teams.propose({ team, name: 'Team 0', leads: [doctor.keys.id], successor });
    await approvePending(second);
  }

  async replaceCard(patient, { doctor, admin }) {
    const { card } = await doctor.cards.issue(patient);
    await approvePending(admin);
    await doctor.cards.activate(patient);
    return card;
  }

  async vote() {
    const { network, east, south, west } = this;
    const { hash } = await east.admin.consortium.proposeRules({
      version: RULES_KNOWN,
      fromHeight: network.height + 14,
    });
    for (const one of [east.second, south.admin, south.second, west.admin, west.second])
      await one.consortium.vote(hash);
    advanceBlocks(this, 14);
  }

  /** A fifth member joins, and north leaves. */
  async northLeaves() {
    const { network, north, east } = this;
    await admitNextNode(this);
    await new FakeResharing(network).settle();
    await createNetworkKey(network);
    await administratorsAt(network, 4)[0].identities.ensureKey();
    const { hash } = await east.admin.consortium.remove({
      institution: north.id,
      fromHeight: network.height + 14,
    });
    await approveProposal(this, hash, [4, 3, 2, 1, 0]);
    advanceBlocks(this, 14);
    await createNetworkKey(network);
  }
}
