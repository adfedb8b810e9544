import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { decode, encode, equalBytes, fromBase64Url, sha256, toHex, utf8 } from '#crypto';
import { readAuditCount } from '#consensus/ledger';
import { ADVICE_BOX_BYTES_MAX, ADVICE_LENGTH_MAX, ADVICE_NOTES_MAX } from '#node/api';
import { API_PREFIX, emptyProfile, type PhrClient } from '#client/sdk';
import { ConsultRelay, ServiceError } from '#node/services';
import { openLedgerStore, type LedgerStore } from '#storage';
import { consultHandlers } from '../../../dashboard/api/consult-handlers.ts';
import { CONSULT_NOTES_PER_HOUR } from '../../../node/services/consult-relay.ts';
import { CONSULT_RETENTION_MS } from '../../../node/services/consult-store.ts';
import { failureCode, NOVEMBER, openClinic, registerAndApprove, type Clinic } from '../sdk/support/clinic.ts';
import { refusalResponse } from '../sdk/support/fake-responses.ts';
import { eraseAccount } from '../sdk/support/erasure.ts';
import { administratorsAt } from '../sdk/support/region.ts';

const DAY_MS = 86_400_000;
const CANARY = 'pheochromocytoma-canary';
const scratch = mkdtempSync(join(tmpdir(), 'phr-advice-'));

type Note = { note: string; isOwn: boolean; box: string };
let clinic: Clinic;
let [alice, bob, maria]: [PhrClient, PhrClient, PhrClient] = [] as never;
let stores: LedgerStore[];
let posts: ConsultRelay[];
/** The state of the link between two nodes. `handOut` tampers with the notes that a node returns. */
let line: 'whole' | 'dead' | 'loses the answer' = 'whole';
let handOut = (notes: Note[]): Note[] => notes;

/** The readers that a node notified of a note. */
const told: Uint8Array[] = [];

function postAt(node: number): ConsultRelay {
  const { network } = clinic;
  const nodeId = network.nodes[node]!.id;
  return new ConsultRelay({
    nodeId,
    clock: { now: () => network.timeMs },
    get: (key) => network.state.get(key),
    rows: stores[node]!,
    onArrival: (reader) => void told.push(reader),
    request: async (to, _protocol, bytes) => {
      if (line === 'dead') throw new Error('away');
      const reply = posts[network.nodes.findIndex(({ id }) => equalBytes(id, to))]!.answer(nodeId, bytes);
      if (line !== 'whole') throw new Error('away');
      return reply;
    },
  });
}

/** A person's client at her home node, with the real handlers for the advice routes. */
function at(node: number, { keys }: PhrClient): PhrClient {
  const { network } = clinic;
  const wire: typeof fetch = async (input, init = {}) => {
    const path = new URL(input as string).pathname.slice(API_PREFIX.length);
    if (!path.startsWith('/advice')) return await network.fetchOf(node)(input, init);
    const handler = consultHandlers({ consults: posts[node]! })[
      `${init.method} ${path}` as 'POST /advice/read'
    ];
    const body: unknown = typeof init.body === 'string' ? JSON.parse(init.body) : undefined;
    try {
      const actor = { kind: 'account', account: { id: keys.id } };
      const answer = await Promise.resolve(handler({ actor, body, signal: init.signal } as never));
      if (answer.kind !== 'json') return new Response(null, { status: 204 });
      const value = answer.value as { notes?: Note[] };
      return Response.json(value.notes === undefined ? value : { notes: handOut(value.notes) });
    } catch (error) {
      if (error instanceof ServiceError) return refusalResponse(403, error.code);
      throw error;
    }
  };
  return network.clientOver(keys, wire, node);
}

async function share(issuer: PhrClient, delegate: PhrClient): Promise<Uint8Array> {
  const terms = { categories: ['vital-signs'], months: [NOVEMBER], purpose: 'TREAT' };
  const parties = { patient: maria.keys.id, delegate: delegate.keys.id };
  const expiresAtMs = clinic.network.timeMs + DAY_MS;
  return (await issuer.sharing.grant({ ...terms, ...parties, expiresAtMs })).grant;
}

const textsOf = async (reader: PhrClient, grant: Uint8Array): Promise<(string | undefined)[]> =>
  (await reader.advice.read(grant)).map(({ isOwn, said }) => (isOwn ? `I: ${said?.text}` : said?.text));
const unreadOf = async (reader: PhrClient, grant: Uint8Array): Promise<number | undefined> =>
  (await reader.advice.threads()).find((one) => equalBytes(one.grant, grant))?.unread;
const isOnDisk = (bytes: Uint8Array): boolean =>
  readdirSync(scratch, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .some((one) => readFileSync(join(one.parentPath, one.name)).includes(Buffer.from(bytes)));
const posted = (grant: Uint8Array, name: string) => ({
  writer: bob.keys.id,
  grant,
  note: sha256(utf8(name)),
  box: utf8(name),
});
/** Returns north's response to a request from the node `from`. */
const northSays = (from: number, request: Uint8Array): unknown =>
  (decode(posts[0]!.answer(clinic.network.nodes[from]!.id, request), 64) as { refused: unknown }).refused;

beforeAll(async () => {
  clinic = await openClinic();
  stores = [0, 1].map((node) => openLedgerStore(join(scratch, String(node))));
  posts = [0, 1].map(postAt);
  [maria, alice, bob] = [at(0, clinic.maria), at(0, clinic.alice), at(1, clinic.bob)];
});
afterAll(() => {
  for (const store of stores) store.close();
  rmSync(scratch, { recursive: true, force: true });
});

describe('notes under a grant', () => {
  let grant: Uint8Array;
  beforeAll(async () => {
    grant = await share(alice, bob);
  });

  it('a note reaches the other party encrypted, and adds nothing to the patient’s access history', async () => {
    const { network } = clinic;
    const lines = (): number => readAuditCount((key) => network.state.get(key), maria.keys.id);
    const before = lines();
    await bob.advice.send({ grant, text: CANARY });
    expect([await unreadOf(alice, grant), await unreadOf(bob, grant)]).toEqual([1, 0]);
    expect(await textsOf(alice, grant)).toEqual([CANARY]);
    expect(await unreadOf(alice, grant)).toBe(0);
    await alice.advice.send({ grant, text: 'Thank you.' });
    expect(await textsOf(bob, grant)).toEqual([`I: ${CANARY}`, 'Thank you.']);
    expect(lines()).toBe(before);
    expect(isOnDisk(utf8(CANARY))).toBe(false);
    // Control: the sealed box is found on the disk.
    expect(isOnDisk(posts[0]!.read(alice.keys.id, grant)[0]!.box.subarray(0, 64))).toBe(true);
    expect(await maria.advice.threads()).toEqual([]);
    expect(await failureCode(maria.advice.read(grant))).toBe('not-found');
  });

  it('a node cannot move a note, attribute it to the other party or duplicate it', async () => {
    handOut = (notes) => notes.map((one) => ({ ...one, isOwn: !one.isOwn }));
    expect((await alice.advice.read(grant)).map(({ said }) => said)).toEqual([null, null]);
    let kept: Note[] = [];
    handOut = (notes) => (kept = [...notes, ...notes]);
    expect(await textsOf(alice, grant)).toEqual([CANARY, 'I: Thank you.']);
    handOut = () => kept;
    expect((await alice.advice.read(await share(alice, bob))).map(({ said }) => said)).toEqual([null, null]);
    handOut = (notes) => notes;
  });

  it('a resent note is delivered only once, and is marked as sent only after delivery', async () => {
    const note = { grant, text: 'Once.' };
    told.length = 0;
    for (const state of ['dead', 'loses the answer'] as const) {
      line = state;
      expect(await failureCode(bob.advice.send(note))).toBe('unavailable');
      expect(await textsOf(bob, grant)).not.toContain('I: Once.');
    }
    line = 'whole';
    await bob.advice.send(note);
    expect(told).toEqual([alice.keys.id]);
    expect((await textsOf(alice, grant)).slice(2)).toEqual(['Once.']);
    expect((await textsOf(bob, grant)).slice(2)).toEqual(['I: Once.']);
  });

  it('a note of the maximum length is accepted, and a longer one is refused', async () => {
    const text = '語'.repeat(ADVICE_LENGTH_MAX);
    await bob.advice.send({ grant, text });
    handOut = (notes) => {
      expect(fromBase64Url(notes.at(-1)!.box).length).toBeLessThanOrEqual(ADVICE_BOX_BYTES_MAX);
      return notes;
    };
    expect((await textsOf(alice, grant)).at(-1)).toBe(text);
    handOut = (notes) => notes;
    expect(await failureCode(bob.advice.send({ grant, text: `${text}.` }))).toBe('input-invalid');
  });

  it("a note is accepted only if it comes from the writer's home node, is well formed and is within the limits", async () => {
    const other = await share(alice, bob);
    const note = posted(other, 'first');
    expect(northSays(2, encode(note))).toBe('forbidden');
    expect(northSays(0, encode({ ...note, writer: maria.keys.id }))).toBe('forbidden');
    // This note is for Bob, whose home is not north.
    expect(northSays(0, encode({ ...note, writer: alice.keys.id }))).toBe('forbidden');
    expect(northSays(1, encode({ ...note, grant: note.note }))).toBe('forbidden');
    const large = encode({ ...note, box: new Uint8Array(ADVICE_BOX_BYTES_MAX + 1) });
    for (const junk of [utf8('junk'), encode({ ...note, note: 1 }), large])
      expect(northSays(1, junk)).toBe('malformed');
    expect(await unreadOf(alice, other)).toBeUndefined();
    const answers = Array.from({ length: CONSULT_NOTES_PER_HOUR + 1 }, (_, i) =>
      northSays(1, encode(posted(other, `note ${i}`))),
    );
    expect(answers.filter((one) => one === null)).toHaveLength(ADVICE_NOTES_MAX);
    expect([answers[ADVICE_NOTES_MAX], answers.at(-1)]).toEqual(['quota-reached', 'rate-limited']);
    posts[0] = postAt(0);
    expect(northSays(1, encode({ ...posted(other, 'note 0'), box: utf8('changed') }))).toBeNull();
    expect(toHex(posts[0].read(alice.keys.id, other)[0]!.box)).toBe(toHex(utf8('note 0')));
  });

  it('a note is not sent if the reader’s node refuses it, or if the writer’s own thread is full', async () => {
    const { network } = clinic;
    const grant = await share(alice, bob);
    let refused: string | null = 'forbidden';
    let requests = 0;
    const post = new ConsultRelay({
      nodeId: network.nodes[1]!.id,
      clock: { now: () => network.timeMs },
      get: (key) => network.state.get(key),
      rows: stores[1]!,
      onArrival: () => {},
      request: () => {
        requests += 1;
        return Promise.resolve(encode({ refused }));
      },
    });
    const send = (name: string) =>
      post.send({ ...posted(grant, name), copy: utf8(name) }, { signal: new AbortController().signal }).then(
        () => 'sent',
        ({ code }) => code,
      );
    expect(await send('refused')).toBe('forbidden');
    refused = null;
    for (let i = 1; i < ADVICE_NOTES_MAX; i += 1) expect(await send(`note ${i}`)).toBe('sent');
    expect(await Promise.all([send('last'), send('racing')])).toEqual(['sent', 'quota-reached']);
    requests = 0;
    expect([await send('beyond'), requests]).toEqual(['quota-reached', 0]);
  });

  it('a delegate can send a note to the patient who gave the grant, unless he is a researcher or the grant is revoked', async () => {
    const hers = await share(maria, bob);
    await bob.advice.send({ grant: hers, text: 'Nothing to worry about.' });
    await maria.sharing.revoke(hers);
    expect(await failureCode(bob.advice.send({ grant: hers, text: 'More.' }))).toBe('forbidden');
    expect(await textsOf(maria, hers)).toEqual(['Nothing to worry about.']);
    const rita = at(0, await registerAndApprove(clinic.network, 'rita', 'researcher'));
    expect(await failureCode(rita.advice.send({ grant: await share(maria, rita), text: 'Who?' }))).toBe(
      'forbidden',
    );
  });

  it('notes survive a clock that is years ahead of the blocks', async () => {
    const { network } = clinic;
    const id = await share(alice, bob);
    await bob.advice.send({ grant: id, text: 'Keep this.' });
    const { timeMs } = network;
    network.timeMs += 2 * CONSULT_RETENTION_MS;
    posts[0]!.committed([], timeMs);
    network.timeMs = timeMs;
    expect(await textsOf(alice, id)).toEqual(['Keep this.']);
  });

  it('notes are deleted a year after their grant ends, and are scrubbed from the disks when the patient is erased', async () => {
    const { network } = clinic;
    const sweep = (kind: 'person.erase' | 'record.anchor'): void => {
      for (const post of posts) post.committed([{ kind }], network.timeMs);
    };
    network.timeMs += 2 * DAY_MS;
    expect(await failureCode(bob.advice.send({ grant, text: 'Late.' }))).toBe('forbidden');
    sweep('record.anchor');
    expect(await textsOf(alice, grant)).toContain(CANARY);
    network.timeMs += CONSULT_RETENTION_MS;
    const later = await share(alice, bob);
    await bob.advice.send({ grant: later, text: 'Later.' });
    sweep('record.anchor');
    expect((await alice.advice.threads()).map((one) => toHex(one.grant))).toEqual([toHex(later)]);
    const piece = posts[0]!.read(alice.keys.id, later)[0]!.box.slice(0, 64);
    expect(isOnDisk(piece)).toBe(true);
    await eraseAccount(network, maria);
    sweep('person.erase');
    expect([await alice.advice.threads(), await bob.advice.threads()]).toEqual([[], []]);
    expect(isOnDisk(piece)).toBe(false);
  });

  it('the replies to a patient stay at her former institution when she moves', async () => {
    const { network } = clinic;
    const mover = at(0, await registerAndApprove(network, 'mona', 'patient'));
    const terms = {
      patient: mover.keys.id,
      categories: ['vital-signs'],
      months: [NOVEMBER],
      delegate: bob.keys.id,
    };
    const { grant: hers } = await mover.sharing.grant({
      ...terms,
      expiresAtMs: network.timeMs + 30 * DAY_MS,
    });
    await bob.advice.send({ grant: hers, text: 'Before.' });
    expect(await textsOf(mover, hers)).toEqual(['Before.']);
    await mover.people.move({
      home: network.nodes[1]!.id,
      profile: { ...emptyProfile, given: 'Mona', family: 'Lind' },
    });
    network.timeMs += 4 * DAY_MS;
    network.commit([]);
    await administratorsAt(network, 1)[0]!.people.receive(mover.keys.id);
    const moved = at(1, mover);
    expect(await textsOf(moved, hers)).toEqual([]);
    await bob.advice.send({ grant: hers, text: 'After.' });
    expect(await textsOf(moved, hers)).toEqual(['After.']);
  });
});
