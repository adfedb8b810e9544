/**
 * A test fixture with people, teams and everyday procedures on the in-memory network, driven through the real
 * SDK. The lifetime simulator uses it, and so can any other test:
 *
 *     using world = await World.open();
 *     await world.assign('alice');
 *     await world.write('alice', 'allergy', 'zqlatex');
 *     expect(await world.read('pat')).toMatchObject({ tokens: ['zqlatex'], complete: true });
 *
 * People (cast.ts) register and teams are founded when they are first needed. `Date.now` follows the network's clock
 * until the world is disposed of.
 */
import { derivePersonKeys, equalBytes, type Backend, type PersonKeys } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { EMERGENCY_REASONS, RULES, RULES_KNOWN, signKeyChange } from '#consensus/ledger';
import { monthsBetween } from '#client/clinical';
import {
  blobSource,
  ClientError,
  deviceAnswer,
  emptyProfile,
  ledgerRefusalOf,
  newRecoveryCode,
  resourceRecord,
  withFormerKeys,
  type PhrClient,
  type UploadedRecord,
} from '#client/sdk';
import type { MemoryArchive } from '../../unit/sdk/support/archive.ts';
import { FakeNetwork } from '../../unit/sdk/support/fake-network.ts';
import { admissionBody, FakeResharing, fifthNode } from '../../unit/sdk/support/membership-changes.ts';
import { createNetworkKey } from '../../unit/sdk/support/network-key.ts';
import { CAST, TEAMS } from './cast.ts';
import { monthOf, resourceOf, tokensIn, type EntryKind } from './entries.ts';
import { Wire } from './wire.ts';
import { addWithoutJobs } from '../../support/jobless-staff.ts';

export const DAY_MS = 86_400_000;

/**
 * Returns why a call failed: the ledger's refusal code, the node's error code, or else the client's own code.
 */
export function reasonOf(error: unknown): string {
  if (!(error instanceof ClientError)) return String(error);
  const own = [error.code, error.facts?.['what']].filter(Boolean).join(': ');
  return ledgerRefusalOf(error) ?? error.api?.code ?? own;
}

/** Returns `ok` if the call succeeds, or else the reason for its failure. */
export const outcomeOf = (call: Promise<unknown>): Promise<string> => call.then(() => 'ok', reasonOf);

/** The result of a call, or undefined if the SDK refuses it. Any other error is a bug, and is thrown. */
export const unlessRefused = <T>(call: Promise<T>): Promise<T | undefined> =>
  call.catch((error: unknown) => {
    if (error instanceof ClientError) return undefined;
    throw error;
  });

export interface Person {
  readonly id: Uint8Array;
  home: number;
  /** The current keys, without the former ones. A patient who has only a card has none. */
  keys?: PersonKeys;
  /** Every root key that this person has had, as printed on the recovery sheets. */
  roots?: Uint8Array[];
  /** The current keys together with the former keys that a sign-in finds. */
  signedInKeys?: PersonKeys | undefined;
  /** The person's long-lived client, with all its caches. */
  client?: PhrClient;
}

const profileOf = (given: string) => ({ ...emptyProfile, given, family: 'Example', birthDate: '1961-04-12' });

let backendLoading: Promise<Backend> | undefined;

type SavedNetwork = ReturnType<FakeNetwork['save']>;
/**
 * A saved network for each rules version, taken just after its network key was created. It is cached because
 * creating the key takes as long as five steps of a lifetime.
 */
const foundedNetworks = new Map<number, SavedNetwork>();
const copyOf = (saved: SavedNetwork): SavedNetwork => ({
  ...saved,
  chain: [...saved.chain],
  heads: [...saved.heads],
  blocks: new Map(saved.blocks),
});

export class World {
  readonly network: FakeNetwork;
  readonly wire: Wire;
  people = new Map<string, Person>();
  readonly teams = new Map<string, Uint8Array>();
  rules: number;
  /** The text of the patient's newest card. */
  card = '';
  /** The name of the patient's newest wearable. */
  wearable = '';
  /** The result of each write, by token. */
  readonly written = new Map<string, UploadedRecord & { file?: string }>();
  /** The newest share of each delegate, and the newest emergency of each doctor. */
  grants = new Map<string, Uint8Array>();
  emergencies = new Map<string, Uint8Array>();
  /** The table of participants' codes in the study's first export. */
  studyKey: string | undefined;
  /** What each team's archive has collected. */
  readonly archives = new Map<string, MemoryArchive>();
  /** Whether a fault was injected, which may have cost a copy. */
  hadFault = false;
  /** The clients that `fresh` has made. */
  readonly visitors: PhrClient[] = [];
  /** Wraps every client that a procedure uses, for example to repeat a call that fails. */
  operate = (client: PhrClient): PhrClient => client;
  #restore: (() => void) | undefined;
  readonly #administrators = new Map<string, PhrClient>();
  /** Fake timers may replace the global `Date` while the world is open. */
  readonly #clock = { Date, now: Date.now };
  #resharing: FakeResharing | undefined;
  #serial = 0;

  private constructor(backend: Backend, rules: number) {
    this.network = new FakeNetwork(backend, 4, rules);
    this.wire = new Wire(this.network);
    this.rules = rules;
    Date.now = () => this.network.timeMs;
  }

  static async open(rules = RULES_KNOWN): Promise<World> {
    const world = new World(await (backendLoading ??= createNativeBackend()), rules);
    if (rules < 4) return world;
    const founded = foundedNetworks.get(rules);
    if (founded) world.network.load(copyOf(founded));
    else await createNetworkKey(world.network);
    foundedNetworks.set(rules, founded ?? copyOf(world.network.save()));
    return world;
  }

  [Symbol.dispose](): void {
    this.#clock.Date.now = this.#clock.now;
  }

  get now(): number {
    return this.network.timeMs;
  }

  get patient(): Uint8Array {
    return this.person('pat').id;
  }

  wait(days: number): void {
    this.network.timeMs += Math.round(days * DAY_MS);
    this.network.commit([]);
  }

  // People and their devices

  person(name: string): Person {
    const person = this.people.get(name);
    if (!person) throw new Error(`${name} has not registered`);
    return person;
  }

  clientOf(keys: PersonKeys, node: number): PhrClient {
    return this.network.clientOver(keys, this.wire.fetchOf(node), node, { members: 'trust-node' });
  }

  /** Returns this person's long-lived client. */
  async as(name: string): Promise<PhrClient> {
    if (this.people.has(name)) return this.operate(this.person(name).client!);
    const { role, home } = CAST[name]!;
    const keys = this.network.person(name);
    const client = this.clientOf(keys, home);
    this.people.set(name, { id: keys.id, home, keys, roots: [keys.root.slice()], client });
    const profile = role === 'patient' && { profile: profileOf(name) };
    await client.people.register({ role, home: this.network.nodes[home]!.id, ...profile });
    const { remaining } = await this.administrator(home).people.approve(keys.id);
    if (remaining > 0) await this.administrator(home, 1).people.approve(keys.id);
    return client;
  }

  async id(name: string): Promise<Uint8Array> {
    await this.as(name);
    return this.person(name).id;
  }

  /** Creates a client for this person on a new device. */
  async fresh(name: string): Promise<PhrClient> {
    await this.as(name);
    const person = this.person(name);
    const fetch = this.wire.fetchOf(person.home);
    const node = { baseUrl: 'http://node.test', backend: this.network.backend, fetch };
    // A recovered person may regain the former keys at any time.
    if (person.signedInKeys?.former === undefined)
      person.signedInKeys = await withFormerKeys(node, person.keys!);
    const client = this.clientOf(person.signedInKeys, person.home);
    this.visitors.push(client);
    return client;
  }

  /** Switches the person to a new device, which remembers nothing. */
  async changeDevice(name: string): Promise<void> {
    this.person(name).client = await this.fresh(name);
  }

  /**
   * Runs the maintenance that the pages run after a sign-in and when a lead opens a team's page. Like the
   * pages, it ignores failures.
   */
  async signIn(name: string): Promise<void> {
    const client = await this.as(name);
    const { id } = client.keys;
    await unlessRefused(client.rotation.resume());
    for (const team of this.rules >= 4 ? await client.teams.mine() : [])
      await unlessRefused(client.teams.renewKey(team.id));
    const assigned = (await client.care.patients(id)).filter(({ status }) => status === 'active');
    for (const patient of [id, ...(await client.guardians.wards(id)), ...assigned.map((one) => one.patient)])
      await unlessRefused(client.care.renewKeys(patient));
  }

  administrator(node: number, which = 0): PhrClient {
    const name = `${node}/${which}`;
    if (!this.#administrators.has(name))
      this.#administrators.set(name, this.clientOf(this.network.administrators[node]![which]!, node));
    return this.operate(this.#administrators.get(name)!);
  }

  /** One of the two administrators of a person's institution. */
  administratorOf(name: string, which = 0): PhrClient {
    return this.administrator(this.person(name).home, which);
  }

  /** An administrator of an institution other than the patient's. */
  get outsideAdministrator(): PhrClient {
    return this.administrator((this.person('pat').home + 1) % 3);
  }

  /** Gives the second approval to the action that is waiting for one. */
  async approvePending(client: PhrClient, institution = client.nodeId): Promise<void> {
    const [act] = await client.teams.pending(institution);
    await (act!.kind === 'card.set' ? client.cards.approve(act!.body) : client.teams.approve(act!));
  }

  // Accounts

  async suspend(name: string): Promise<void> {
    const id = await this.id(name);
    await this.administratorOf(name).people.suspend(id);
  }

  async reinstate(name: string): Promise<void> {
    for (const which of ['patient', 'researcher'].includes(CAST[name]!.role) ? [0] : [0, 1])
      await this.administratorOf(name, which).people.reinstate(await this.id(name));
  }

  async replaceKeys(name: string): Promise<PhrClient> {
    const recoveryCode = newRecoveryCode(this.network.backend);
    const { client } = await (await this.as(name)).rotation.replaceKeys({ recoveryCode });
    return this.#adopt(name, client);
  }

  async replaceAdministratorKeys(node: number, which: number): Promise<void> {
    const recoveryCode = newRecoveryCode(this.network.backend);
    const { client } = await this.administrator(node, which).rotation.replaceKeys({ recoveryCode });
    this.#administrators.set(`${node}/${which}`, client);
    this.network.administrators[node]![which] = client.keys;
  }

  /**
   * Runs a recovery by two administrators, which takes eight days. `meanwhile` receives the new signing key.
   */
  async recover(name: string, meanwhile?: (signKey: Uint8Array) => Promise<unknown>): Promise<PhrClient> {
    const { backend, chainId } = this.network;
    const person = await this.id(name);
    const keys = this.network.person(`${name} ${++this.#serial}`);
    const signature = signKeyChange(backend, chainId, person, keys.publicKeys, keys.sign.secretKey);
    await this.administratorOf(name).recoveries.start({ person, keys: keys.publicKeys, signature });
    await meanwhile?.(keys.sign.publicKey);
    this.wait(8);
    await this.administratorOf(name, 1).recoveries.finish(person);
    return this.#adopt(name, this.clientOf({ ...keys, id: person }, this.person(name).home));
  }

  /** Moves a person to another institution. The first sign-in there replaces the keys, as on the pages. */
  async move(name: string, node: number): Promise<void> {
    await (await this.as(name)).people.move({ home: this.network.nodes[node]!.id, profile: profileOf(name) });
    this.wait(4);
    await this.administrator(node).people.receive(this.person(name).id);
    await this.#connectAt(name, node);
    await this.replaceKeys(name);
  }

  /** Moves the patient who has only a card. */
  async moveByOffice(node: number): Promise<void> {
    const { patient } = this;
    await this.administratorOf('pat').identities.ensureKey();
    await this.administratorOf('pat').people.move({ patient, home: this.network.nodes[node]!.id });
    this.wait(4);
    await this.administrator(node).people.accept(patient);
    this.person('pat').home = node;
  }

  #adopt(name: string, client: PhrClient): PhrClient {
    const person = this.person(name);
    person.keys = { ...derivePersonKeys(this.network.backend, client.keys.root.slice()), id: person.id };
    person.roots = [...(person.roots ?? []), client.keys.root.slice()];
    person.signedInKeys = undefined;
    return (person.client = client);
  }

  async #connectAt(name: string, node: number): Promise<void> {
    Object.assign(this.person(name), { home: node, signedInKeys: undefined });
    await this.changeDevice(name);
  }

  // Teams

  async team(name: string): Promise<Uint8Array> {
    if (!this.teams.has(name)) {
      const { leads, members } = TEAMS[name]!;
      await this.setLeads(name, leads);
      await this.hire(leads[0]!, name, ...members);
    }
    return this.teams.get(name)!;
  }

  async setLeads(name: string, leads: readonly string[], successor?: Uint8Array): Promise<void> {
    const proposal = { name, leads: await this.#ids(leads), team: this.teams.get(name), successor };
    const { team } = await this.administratorOf(leads[0]!).teams.propose(proposal);
    await this.approvePending(this.administratorOf(leads[0]!, 1));
    this.teams.set(name, team);
  }

  async hire(lead: string, team: string, ...names: string[]): Promise<void> {
    const ids = await this.#ids(names);
    await addWithoutJobs(await this.as(lead), await this.team(team), ids);
  }

  async dismiss(by: string, team: string, name: string): Promise<void> {
    await (await this.as(by)).teams.removeMember(await this.team(team), await this.id(name));
  }

  /**
   * Renews a team's key. If no lead holds the current key, administrators temporarily make a holder the lead.
   */
  async repairTeamKey(name: string, leads: readonly string[]): Promise<void> {
    const team = await this.team(name);
    const { isDue, holders } = await this.administratorOf(leads[0]!).teams.keyStatus(team);
    if (!isDue) return;
    const names = [...this.people]
      .filter(([, { id }]) => holders.some((one) => equalBytes(one, id)))
      .map(([one]) => one);
    const lead = leads.find((one) => names.includes(one));
    if (!lead) await this.setLeads(name, [names[0]!]);
    await (await this.as(lead ?? names[0]!)).teams.renewKey(team);
    if (!lead) await this.setLeads(name, leads);
  }

  async #ids(names: readonly string[]): Promise<Uint8Array[]> {
    const ids = [];
    for (const name of names) ids.push(await this.id(name));
    return ids;
  }

  // The patient's care

  /** Enrols a patient with a card and with emergency access, by default at the practice's desk. */
  async enrol(name = 'pat', { by = 'desk', team = 'practice', stay = false } = {}) {
    const profile = { given: name, family: 'Example', birthDate: '1941-03-02' };
    const desk = await this.as(by);
    const enrolled = await desk.cards.enrol({
      profile,
      team: await this.team(team),
      emergency: true,
      ...(stay && { stay }),
    });
    this.people.set(name, { id: enrolled.patient, home: this.person(by).home });
    if (name === 'pat') this.card = enrolled.card;
    return enrolled;
  }

  /**
   * Blocks the patient's card. A doctor of the home team prints a new one, which an administrator approves.
   */
  async replaceCard(doctor = 'gp'): Promise<void> {
    const [client, { patient }] = [await this.as(doctor), this];
    if ((await client.cards.status(patient)).state !== 'none') await client.cards.block(patient);
    const { card } = await client.cards.issue(patient);
    await this.approvePending(this.administratorOf('pat'));
    this.card = card;
    await client.cards.activate(patient);
  }

  /**
   * Turns the patient's card into an account. A member of the home team scans the card or, under version 4,
   * gives her the keys.
   */
  async claim(by?: string): Promise<PhrClient> {
    const { patient, card } = this;
    const isByCard = this.rules >= RULES.cardHolds;
    const client = await this.recover('pat', async (subject) =>
      isByCard
        ? (await this.as(by ?? 'desk')).cards.consent({ patient, subject, card })
        : this.outsideAdministrator.cards.consent({ patient, subject }),
    );
    if (isByCard) await client.cards.claimKeys(card);
    else await (await this.as(by ?? 'gp')).care.giveKeys(patient, patient);
    return client;
  }

  async assign(doctor: string, acceptedBy = 'pat'): Promise<void> {
    const [client, id] = [await this.as(acceptedBy), await this.id(doctor)];
    await this.administratorOf('pat').care.assign(this.patient, id);
    await client.care.acceptAssignment(id, { patient: this.patient, writeName: true });
  }

  /** Makes somebody the patient's guardian. */
  async appoint(name: string, vouchedBy = 'pat', days = 730): Promise<void> {
    const [client, guardian, patient] = [await this.as(vouchedBy), await this.id(name), this.patient];
    await this.administratorOf('pat').guardians.propose({
      patient,
      guardian,
      untilMs: this.now + days * DAY_MS,
    });
    if (!this.person('pat').client)
      await this.outsideAdministrator.cards.consent({ patient, subject: guardian });
    await this.administratorOf('pat', 1).guardians.confirm(patient, guardian);
    await client.guardians.vouch(patient, guardian);
  }

  async refer(by: string, team: string, scope: 'full' | 'summary' = 'full'): Promise<void> {
    await (await this.as(by)).carePeriods.open({ patient: this.patient, team: await this.team(team), scope });
  }

  /** Admits the patient with her card. */
  async admit(by: string, team: string, scope: 'full' | 'summary' = 'full'): Promise<void> {
    await (await this.as(by)).carePeriods.admit({ card: this.card, team: await this.team(team), scope });
  }

  /** Closes a record, or reopens it if `closure` is `null`. */
  async close(by: string, closure: Parameters<PhrClient['cards']['close']>[1], name = 'pat'): Promise<void> {
    await (await this.as(by)).cards.close(this.person(name).id, closure);
    await this.approvePending(this.administratorOf(name));
  }

  /** Enrols a wearable for a year and returns its name, under which it can `write`. */
  async device(by = 'pat', name = `watch${++this.#serial}`, category = 'vital-signs'): Promise<string> {
    const { backend, chainId } = this.network;
    const [client, keys] = [await this.as(by), this.network.person(name)];
    await client.care.enrolDevice({
      ...deviceAnswer(backend, { chainId, patient: this.patient }, keys),
      ...(by !== 'pat' && { patient: this.patient }),
      categories: [category],
      months: monthsBetween(monthOf(this.now), monthOf(this.now + 365 * DAY_MS)),
    });
    this.people.set(name, { id: keys.id, home: 0, keys, client: this.clientOf(keys, 0) });
    return (this.wearable = name);
  }

  // Writing and reading

  async write(by: string | PhrClient, kind: EntryKind, token: string, options: object = {}) {
    const client = typeof by === 'string' ? await this.as(by) : by;
    const target = { patient: this.people.get('pat')?.id, ...options };
    const record = await (kind === 'file'
      ? this.#uploadFile(client, token, target)
      : client.createResource(resourceOf(kind, token), target));
    this.written.set(token, record);
    return record;
  }

  async #uploadFile(client: PhrClient, token: string, target: object) {
    const date = new Date(this.now).toISOString();
    return await client.files.upload({
      ...target,
      source: blobSource(new Blob([token])),
      mediaType: 'text/plain',
      describe: ({ url }) =>
        resourceRecord({
          resourceType: 'DocumentReference',
          description: token,
          date,
          content: [{ attachment: { url } }],
        }),
    });
  }

  /**
   * Searches on a new device, or with the given client. `tokens` omits those that only an emergency summary
   * quotes.
   */
  async read(by: string | PhrClient, query: object = { patient: this.patient }) {
    const found = await (typeof by === 'string' ? await this.fresh(by) : by).searchResources(query);
    const entries = found.resources.filter(({ resourceType }) => resourceType !== 'Bundle');
    return { ...found, tokens: tokensIn(entries) };
  }

  /** Creates a running share of allergies and vital signs for 60 days, unless `terms` say otherwise. */
  async share(by: string, to: string, terms: object = {}): Promise<Uint8Array> {
    const [client, delegate] = [await this.as(by), await this.id(to)];
    const { grant } = await client.sharing.grant({
      patient: this.patient,
      delegate,
      categories: ['allergy', 'vital-signs'],
      includeNew: true,
      expiresAtMs: this.now + 60 * DAY_MS,
      ...terms,
    });
    this.grants.set(to, grant);
    return grant;
  }

  /** Opens a countersigned emergency that lasts a day. */
  async emergency(doctor: string): Promise<Uint8Array> {
    const request = { reason: EMERGENCY_REASONS[0], text: 'Found unconscious', lifetimeMs: DAY_MS };
    const { emergency } = await (
      await this.as(doctor)
    ).emergencies.request({ patient: this.patient, ...request });
    await this.administratorOf(doctor).emergencies.countersign(emergency);
    this.emergencies.set(doctor, emergency);
    return emergency;
  }

  async readEmergency(by: string | PhrClient, emergency: Uint8Array) {
    const opened = await (typeof by === 'string' ? await this.fresh(by) : by).emergencies.open(emergency);
    const texts = opened.records.map(({ resource }) => new TextDecoder().decode(resource));
    return { ...opened, tokens: tokensIn(texts) };
  }

  // The consortium

  async voteRules(version = RULES_KNOWN): Promise<void> {
    const proposal = { version, fromHeight: this.network.height + 2 };
    await this.#decide(() => this.administrator(0).submit('rules.propose', proposal));
    const hadNetworkKey = this.rules >= 4;
    this.rules = version;
    if (!hadNetworkKey) await createNetworkKey(this.network);
  }

  async memberJoins(): Promise<void> {
    const keys = fifthNode(this);
    const admission = admissionBody(this, 'fifth', keys, this.network.height + 2);
    this.network.addNode(keys);
    this.network.administrators.push([1, 2].map((k) => this.network.person(`administrator ${k} of fifth`)));
    await this.#decide(() => this.administrator(0).consortium.admit(admission));
    await this.#reshare();
  }

  /** Institution 3 leaves, which it can do once a fifth has joined. `mum` then signs in at another node. */
  async memberLeaves(): Promise<void> {
    const removal = { institution: this.network.nodes[3]!.id, fromHeight: this.network.height + 2 };
    await this.#decide(() => this.administrator(0).consortium.remove(removal));
    await this.#reshare();
    if (this.people.get('mum')?.home === 3) await this.#connectAt('mum', 0);
  }

  backUp(): void {
    const restoreNetwork = this.network.backUp();
    const kept = {
      people: new Map(this.people),
      grants: new Map(this.grants),
      emergencies: new Map(this.emergencies),
    };
    this.#restore = () => {
      restoreNetwork();
      Object.assign(this, kept);
    };
  }

  /** Restarts the network from the backup. Every device then reconnects, and repeats the revocations in its journal. */
  async restart(): Promise<void> {
    this.#restore!();
    const clients = [...this.people.values()].flatMap(({ client }) => client ?? []);
    for (const client of [...this.#administrators.values(), ...clients])
      await unlessRefused(client.restarts.check());
  }

  /** Makes all members but one vote for the first administrator's proposal. */
  async #decide(propose: () => Promise<{ hash: Uint8Array }>): Promise<void> {
    // A proposal names a height just ahead, which other people's blocks would pass.
    const { conditions } = this.network;
    this.network.conditions = {};
    const { hash } = await propose();
    this.network.conditions = conditions;
    const members = this.network.members().map((keys) => this.network.nodes.indexOf(keys));
    for (const node of members.slice(0, -1))
      for (const which of node === 0 ? [1] : [0, 1])
        await this.administrator(node, which).consortium.vote(hash);
    for (let i = 0; i < 3; i++) this.network.commit([]);
  }

  async #reshare(): Promise<void> {
    await (this.#resharing ??= new FakeResharing(this.network)).settle();
    if (this.rules >= 4) await createNetworkKey(this.network);
  }
}
