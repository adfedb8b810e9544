/** Patients who save, erase, share, consult, revoke and change passkeys, and a doctor who reads and answers. */
import { DAY_MS } from '#base';
import { isLedgerRefusal, verifyReceipt, type PhrClient } from '#client/sdk';
import { concatBytes, decodeRecordHeader, recordIdOf, sha256, toHex, utf8 } from '#crypto';
import { ADVICE_LENGTH_MAX } from '#node/api';
import { lastingProblem, type Cluster } from './cluster.ts';
import type { SavedRecord, Share } from './history.ts';
import { backend, type Member } from './member.ts';
import { Person } from './person.ts';
import { after, loop, sleep, wallClockMs } from './platform/event-loop.ts';
import { Random } from './random.ts';
import { describeError } from './trace.ts';

export const CATEGORY = 'vital-signs';
const MONTH = '2026-11';
const PASSKEYS_MAX = 3;
/** Passkeys change more often for this long after a start, while the node may not have heard from the others. */
const EARLY_MS = 2_500;
/** A node writes its refusals in batches, so a crash loses "the refused requests of its last second". */
const REFUSAL_WRITTEN_MS = 2_500;

const nonceOf = (name: string): Uint8Array => sha256(utf8(name));

export class Workload {
  readonly doctor: Person;
  readonly patients: readonly Person[];
  /** The number of saves that were acknowledged. */
  saves = 0;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #stopped = Promise.withResolvers<void>();
  #serial = 0;
  #isRunning = true;

  /** One patient's home is the node that loses data, if there is one. Nobody's home leaves the network. */
  constructor(cluster: Cluster) {
    const { seed, faults, backups = [] } = cluster.schedule;
    const random = new Random(`workload ${seed}`);
    const homes = cluster.members.slice(0, 4);
    const victim = homes[backups[0] ?? faults.find((fault) => 'part' in fault)?.nodes[0] ?? -1];
    this.doctor = new Person(cluster, 'bob', random.pick(homes));
    this.patients = [
      new Person(cluster, 'maria', victim ?? random.pick(homes)),
      new Person(cluster, 'omar', random.pick(homes)),
    ];
    this.#cluster = cluster;
    this.#random = random;
  }

  async register(): Promise<void> {
    await Promise.all([
      this.doctor.register('doctor'),
      ...this.patients.map((one) => one.register('patient')),
    ]);
  }

  /** Resolves after `stop`, when every call has returned. */
  async run(): Promise<void> {
    const [first] = this.patients;
    await Promise.all([
      ...this.patients.map((one) => this.#live(one, one === first)),
      this.#changePasskeys(first!),
    ]);
  }

  stop(): void {
    this.#isRunning = false;
    this.#stopped.resolve();
  }

  draft(owner: Person, bytes = 400): SavedRecord {
    const name = `${owner.name}-${(this.#serial += 1)}`;
    const id = recordIdOf(owner.keys.id, owner.keys.id, nonceOf(name));
    const text = `${name} `.padEnd(bytes, 'x');
    const record: SavedRecord = { name, owner, id, text, state: 'saving', height: 0 };
    this.#cluster.history.records.push(record);
    return record;
  }

  /** Saves a record, unless an earlier attempt has. */
  async save(record: SavedRecord, member: Member, writer = record.owner): Promise<void> {
    const { trace, restarts } = this.#cluster;
    const { id, name, text } = record;
    const upload = {
      resource: utf8(text),
      category: CATEGORY,
      month: MONTH,
      keywords: [],
      nonce: nonceOf(name),
    };
    const options = { timeoutMs: 12_000 };
    const [saved] = await writer.at(member, async ({ records, keys }) => {
      const [known] = await records.anchored([id], options);
      return known ? [known] : await records.upload({ patient: keys.id, records: [upload] }, options);
    });
    if (record.state === 'saving' && restarts === this.#cluster.restarts)
      Object.assign(record, { state: 'saved', header: saved!.header, height: saved!.height });
    this.saves += 1;
    trace.count('work', 'records saved');
    trace.note(writer.name, `saved ${name} in block ${saved!.height} through ${member.name}`);
  }

  /** Starts one more save from another device, so that a fault falls in the middle of it. */
  interject(member: Member, bytes?: number): void {
    const patient = this.patients[1]!;
    this.save(this.draft(patient, bytes), member, patient.onNewDevice()).catch(() => undefined);
  }

  /** Saves records from another device. Each gets one attempt. */
  async saveSeveral(member: Member, count: number): Promise<void> {
    const patient = this.patients[0]!;
    const writer = patient.onNewDevice();
    for (let i = 0; i < count; i += 1)
      await this.#try(patient, 'save', () => this.save(this.draft(patient), member, writer));
  }

  /** Gives the first patient's node new notes and a new refusal. */
  async consult(): Promise<void> {
    await this.#share(this.patients[0]!);
  }

  /** Saves records of these sizes from another device, and erases them at once. Each step gets one attempt. */
  async saveAndErase(member: Member, sizes: readonly number[]): Promise<void> {
    const { restarts } = this.#cluster;
    const patient = this.patients[1]!;
    const writer = patient.onNewDevice();
    await this.#try(patient, 'save and erase', async () => {
      for (const bytes of sizes) {
        const record = this.draft(patient, bytes);
        await this.save(record, member, writer);
        if (restarts === this.#cluster.restarts) await this.#erase(record, member, writer);
      }
    });
  }

  /** Erases the oldest record, which every node has counted by now, and saves a new one. Each step gets one attempt. */
  async replaceOldest(member: Member): Promise<void> {
    const oldest = this.#cluster.history.records.find(({ state }) => state === 'saved');
    const owner = oldest?.owner ?? this.patients[1]!;
    const writer = owner.onNewDevice();
    if (oldest) await this.#try(owner, 'erase', () => this.#erase(oldest, member, writer));
    const other = this.#random.pick(this.#cluster.members);
    await this.#try(owner, 'save', () => this.save(this.draft(owner), other, writer));
  }

  async #live(patient: Person, sharesFirst: boolean): Promise<void> {
    const { history, schedule } = this.#cluster;
    const random = this.#random;
    for (let turn = 0; this.#isRunning; turn += 1) {
      const saved = history.records.filter(({ owner, state }) => owner === patient && state === 'saved');
      const act = random.pick(['save', 'save', 'save', 'save', 'erase', 'erase', 'share']);
      if (saved.length > 0 && (act === 'share' || (sharesFirst && turn === 1))) await this.#share(patient);
      else if (saved.length > 1 && act === 'erase') {
        const record = random.chance(0.5) ? saved.at(-1)! : random.pick(saved);
        await this.#persist(patient, 'erase', (member) => this.#erase(record, member));
      } else {
        const record = this.draft(patient, random.chance(0.06) ? random.logUniform(100_000, 2_200_000) : 400);
        await this.#persist(patient, 'save', (member) => this.save(record, member));
      }
      await Promise.race([sleep(random.between(0, 2 * schedule.pauseMs)), this.#stopped.promise]);
    }
  }

  /** Tries one node after another. Returns undefined if the workload ends or the network restarts first. */
  async #persist<T>(
    person: Person,
    what: string,
    attempt: (member: Member) => Promise<T>,
  ): Promise<{ value: T } | undefined> {
    const cluster = this.#cluster;
    const { restarts } = cluster;
    for (let i = this.#random.between(0, 99); this.#isRunning && restarts === cluster.restarts; i += 1) {
      const member = cluster.members[i % cluster.members.length]!;
      const done = await this.#try(person, `${what} at ${member.name}`, () => attempt(member));
      if (done) return restarts === cluster.restarts ? done : undefined;
      await sleep(2_000);
    }
    return undefined;
  }

  async #try<T>(person: Person, what: string, attempt: () => Promise<T>): Promise<{ value: T } | undefined> {
    try {
      return { value: await attempt() };
    } catch (error) {
      this.#cluster.trace.note(person.name, `${what}: ${describeError(error)}`);
      return undefined;
    }
  }

  async #erase(record: SavedRecord, member: Member, eraser = record.owner): Promise<void> {
    const { chain, trace } = this.#cluster;
    const { owner, id, header } = record;
    if (record.state === 'erased' || record.state === 'excused') return;
    await eraser.at(member, async (client) => {
      record.body ??= decodeRecordHeader(await client.get(header!)).bodyCid;
      if (record.state === 'saved') record.state = 'erasing';
      record.isSetAside = false;
      await client.erasure.erase(owner.keys.id, [id]).catch(unlessDone('record-erased'));
    });
    if (record.state === 'erasing') Object.assign(record, { state: 'erased', height: chain.height });
    trace.count('work', 'records erased');
    trace.note(owner.name, `erased ${record.name}`);
  }

  async #share(owner: Person): Promise<void> {
    const { chain, history, trace } = this.#cluster;
    const terms = {
      patient: owner.keys.id,
      delegate: this.doctor.keys.id,
      categories: [CATEGORY],
      months: [MONTH],
      purpose: 'TREAT',
      expiresAtMs: Math.floor(wallClockMs()) + 300 * DAY_MS,
    };
    const given = await this.#persist(owner, 'share', (member) =>
      owner.at(member, ({ sharing }) => sharing.grant(terms)),
    );
    if (given === undefined) return;
    const share: Share = { id: given.value.grant, owner, height: chain.height };
    history.shares.push(share);
    const isUnknown = (): true | undefined =>
      [owner, this.doctor].some(({ home }) => home.height < share.height) || undefined;
    await lastingProblem(1_000, isUnknown, 50);
    for (let left = this.#random.between(1, 3); left > 0; left -= 1) await this.#sendNote(share, owner);
    await this.#persist(this.doctor, 'read', (member) => this.#read(share, member));
    await this.#sendNote(share, this.doctor);
    const revoke = ({ sharing }: PhrClient) => sharing.revoke(share.id).catch(unlessDone('grant-revoked'));
    if (share.isUndone || !(await this.#persist(owner, 'revoke', (member) => owner.at(member, revoke))))
      return;
    share.revokedHeight = chain.height;
    trace.count('work', 'shares revoked');
    await this.#provokeRefusal(share);
  }

  async #read(share: Share, member: Member): Promise<void> {
    const { genesis, trace } = this.#cluster;
    const grant = share.id;
    await this.doctor.at(member, async ({ sharing }) => {
      const hits = (await sharing.search({ grant, keywords: '*' })).hits.slice(0, 2);
      const { receipts } = await sharing.openShared({ grant, hits });
      if (receipts[0] === undefined) return;
      const { access: hash, height } = verifyReceipt(backend, genesis, receipts[0]);
      // The doctor repeats the committed request, so that the proxies themselves must refuse it.
      share.opensAt = (other) =>
        this.doctor
          .at(other, (client) => client.sharing.openShared({ grant, hits, access: { hash, height } }))
          .then(
            ({ records }) => records.length > 0,
            () => false,
          );
      trace.count('work', 'shares read');
    });
  }

  async #sendNote(share: Share, writer: Person): Promise<void> {
    const { history, trace } = this.#cluster;
    const name = `note ${(this.#serial += 1)}`;
    const text = name.padEnd(this.#random.logUniform(100, ADVICE_LENGTH_MAX), '.');
    const send = () => writer.at(writer.home, ({ advice }) => advice.send({ grant: share.id, text }));
    const parties = [share.owner, this.doctor];
    const losses = parties.map(({ home }) => home.localData.losses);
    if (!(await this.#try(writer, 'note', send))) return;
    for (const [i, reader] of parties.entries()) {
      if (reader.home.localData.losses !== losses[i]) continue;
      const item = reader.home.localData.addRow(concatBytes(reader.keys.id, share.id));
      history.notes.push({ share, name, text, reader, item });
    }
    trace.count('work', 'consultation notes');
  }

  /** The doctor asks again after the revocation, and the patient finds that in her node's list. */
  async #provokeRefusal(share: Share): Promise<void> {
    const { history, trace } = this.#cluster;
    const { owner } = share;
    const member = owner.home;
    // A node that has not seen the revocation yet may still answer.
    if ((member.status()?.height ?? 0) < share.revokedHeight!) return;
    const process = member.node.running?.process;
    if (await share.opensAt?.(member)) trace.count('work', 'requests answered before a revocation arrived');
    const listed = await this.#try(owner, 'refusals', () =>
      owner.at(member, ({ audit }) => audit.refusals()),
    );
    const { access } = listed?.value.find(({ about }) => about?.grant === toHex(share.id)) ?? {};
    if (access === undefined || process === undefined || member.hasFailingDisk) return;
    const remember = (): void => {
      const item = member.localData.addRow(Buffer.from(access, 'hex'));
      history.refusals.push({ share, access, member, item });
      trace.count('work', 'refused requests');
    };
    after(REFUSAL_WRITTEN_MS, () => member.hasFailingDisk || remember(), process);
  }

  /** This needs only the patient's own node, so it goes on while the network is stopped. */
  async #changePasskeys(owner: Person): Promise<void> {
    const { history } = this.#cluster;
    while (this.#isRunning) {
      const added = history.passkeys.filter(({ state }) => state === 'added');
      const removes = added.length >= PASSKEYS_MAX || (added.length > 1 && this.#random.chance(0.5));
      await this.#try(owner, 'passkey', () =>
        removes ? this.#removePasskey(owner) : this.#addPasskey(owner),
      );
      const { startedAtMs } = owner.home;
      const isEarly = added.length === 0 || loop.nowMs < startedAtMs + EARLY_MS;
      const isUneventful = (): true | undefined =>
        (this.#isRunning && owner.home.startedAtMs === startedAtMs) || undefined;
      await lastingProblem(this.#random.between(500, isEarly ? 2_000 : 14_000), isUneventful, 500);
    }
  }

  async #addPasskey(owner: Person): Promise<void> {
    const { history, trace } = this.#cluster;
    const { localData } = owner.home;
    const { losses } = localData;
    const label = `passkey ${(this.#serial += 1)}`;
    const prf = nonceOf(label);
    await owner.at(owner.home, ({ account }) => account.addPasskey({ prf: prf.slice(), label }));
    if (localData.losses !== losses) return;
    history.passkeys.push({ owner, label, prf, state: 'added', item: localData.changeCredential() });
    trace.count('work', 'passkeys added');
    trace.note(owner.name, `added ${label}`);
  }

  async #removePasskey(owner: Person): Promise<void> {
    const { history, trace } = this.#cluster;
    const { localData } = owner.home;
    const { losses } = localData;
    const passkey = history.passkeys.find(({ state }) => state === 'added')!;
    const wraps = await owner.at(owner.home, ({ account }) => account.wraps());
    // A later loss would excuse this before the final checks.
    for (const { label, lossesAtRemoval, item } of history.passkeys)
      if (lossesAtRemoval === localData.losses && item.isAtNode && wraps.some((one) => one.label === label))
        trace.fail('removed-stays-gone', `${label} is listed again at ${owner.home.name}`);
    const wrap = wraps.find(({ label }) => label === passkey.label);
    if (wrap === undefined && passkey.item.isAtNode) return;
    passkey.state = 'removing';
    if (wrap === undefined) return;
    await owner.at(owner.home, ({ account }) => account.removeWrap(wrap.lookup));
    if (localData.losses !== losses) return;
    Object.assign(passkey, { state: 'removed', lossesAtRemoval: losses, item: localData.changeCredential() });
    trace.count('work', 'passkeys removed');
    trace.note(owner.name, `removed ${passkey.label}`);
  }
}

/** Ignores the refusal which shows that an earlier attempt has succeeded. */
const unlessDone =
  (code: 'record-erased' | 'grant-revoked') =>
  (error: unknown): void => {
    if (!isLedgerRefusal(error, code)) throw error;
  };
