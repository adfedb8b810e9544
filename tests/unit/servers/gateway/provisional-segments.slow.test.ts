import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { decodeBlock } from '#consensus';
import { decodeTransaction, readProvisional, readRecord, readStanding } from '#consensus/ledger';
import type { Hit, PhrClient } from '#client/sdk';
import type { Gateway } from '#servers/gateway';
import { RecordNumbering } from '../../../../node/replication/record-numbering.ts';
import { retentionEffects } from '../../../../node/retention/retention-rules.ts';
import { failureCode } from '../../sdk/support/clinic.ts';
import { MemoryRows } from '#testing/fake-record-log.ts';
import { until } from '../../../until.ts';
import {
  expectedPulseLines,
  GATEWAY_NOW_MS,
  GatewayFixture,
  pulseReadings,
  readBack,
} from './gateway-fixture.ts';

const DAY_MS = 24 * 3_600_000;
const SEGMENTS = 5;
const READINGS = 6;

describe('a day that was sent in live segments', () => {
  let fixture: GatewayFixture;
  let gateway: Gateway;
  let url: string;
  let n = 1;
  const all = { categories: ['vital-signs'], keywords: '*' };

  beforeEach(async () => {
    fixture = await GatewayFixture.open();
    ({ gateway, url } = await fixture.gateway());
    n = 1;
  });
  afterEach(async () => {
    await fixture.close();
  });

  const settled = async (): Promise<void> =>
    await until(() => expect(gateway.status()).toMatchObject({ waiting: 0, messages: 0, failure: null }));
  /** Two minutes of readings, sent immediately. */
  const segment = async (source = 'watch-1') => {
    const readings = pulseReadings(READINGS, n, fixture.time.wallMs - 60_000);
    n += READINGS;
    expect((await fixture.post(url, source, readings)).status).toBe(200);
    gateway.segment();
    await settled();
    fixture.pass(120_000);
    return expectedPulseLines(source, readings);
  };
  const dayIsOver = async (): Promise<void> => {
    fixture.pass(GATEWAY_NOW_MS + DAY_MS - fixture.time.wallMs);
    gateway.compact();
    await settled();
  };
  const hitsOf = async (client: PhrClient): Promise<readonly Hit[]> =>
    (await client.records.search({ patient: fixture.maria.keys.id, ...all })).hits;
  const get = (key: Uint8Array): Uint8Array | undefined => fixture.network.state.get(key);

  it('appears as one record to existing readers, new readers and readers who search through a node', async () => {
    const { maria, alice, network, enrolment } = fixture;
    const patient = maria.keys.id;
    await alice.care.fetchKeys(patient);
    const lines: string[] = [];
    for (let i = 0; i < SEGMENTS; i += 1) lines.push(...(await segment()));
    const segments = await hitsOf(alice);
    expect(segments).toHaveLength(SEGMENTS);
    expect((await readBack(alice, patient)).readings).toEqual(lines.toSorted());
    const keys = [...network.state.entries()].length;

    await dayIsOver();
    const newcomer = network.client(alice.keys);
    await newcomer.care.fetchKeys(patient);
    for (const reader of [alice, maria, newcomer]) {
      const { readings, objects } = await readBack(reader, patient);
      expect([readings, objects.map(({ tags }) => tags)]).toEqual([lines.toSorted(), [['day']]]);
      // Keywords find the daily record too, since its tag sequences continue from where the segments began.
      expect((await readBack(reader, patient, 'loinc:8867-4 form:day')).objects).toHaveLength(1);
      expect((await readBack(reader, patient, 'form:segment')).objects).toEqual([]);
    }
    const asked = network.client(alice.keys, { matching: 'questions' });
    await asked.care.fetchKeys(patient);
    const { hits, matched, complete } = await asked.records.search({ patient, ...all });
    expect([hits.map(({ recordId }) => toHex(recordId)), matched, complete]).toEqual([
      (await hitsOf(alice)).map(({ recordId }) => toHex(recordId)),
      'questions',
      true,
    ]);
    // The state lost two keys for each segment and gained two for the daily record. One audit entry says that
    // the doctor opened the daily record.
    expect(readStanding(get, patient, enrolment.keys.id)).toBe(1);
    for (const { recordId } of segments) expect(readRecord(get, recordId)).toBeUndefined();
    expect([...network.state.entries()].length).toBeLessThan(keys);

    // Opening replaced segments that a page still lists must not fail the whole list.
    expect(await alice.records.openAll(segments)).toEqual([]);
    expect(await failureCode(alice.records.open(segments[0]!))).toBe('not-found');
  });

  it('nodes keep only the daily record, not the segments', async () => {
    const { network, maria } = fixture;
    const register = new RecordNumbering({
      store: new MemoryRows(network.chain),
      height: () => network.height,
      state: () => network.state,
      decode: decodeTransaction,
      isErased: () => false,
    });
    for (let i = 0; i < SEGMENTS; i += 1) await segment();
    const hits = (await hitsOf(maria)).toReversed();
    const segments = hits.map(({ recordId }) => recordId);
    while (register.advance(100));
    await dayIsOver();
    while (register.advance(100));
    const [day] = await hitsOf(maria);
    const kept = Array.from({ length: register.count }, (_, i) => register.record(i)?.header.toString());
    expect(kept).toEqual([...hits.map(() => undefined), day!.header.toString()]);
    expect(register.numberOf(day!.recordId)).toBe(SEGMENTS);
    // Each replaced segment is scheduled for deletion, so the register must still know its number.
    const { transactions } = decodeBlock(network.chain.at(-1)!.block);
    const { transaction, hash } = decodeTransaction(transactions[0]!);
    const going = retentionEffects(transaction, hash, network.state).filter(({ kind }) => kind === 'release');
    expect(going.map((one) => 'owner' in one && one.owner && register.numberOf(one.owner))).toEqual(
      segments.map((_, i) => i),
    );
  });

  it('lets a delegate read the segments first, and the daily record after compaction', async () => {
    const { maria, network } = fixture;
    const patient = maria.keys.id;
    const bob = network.client(network.person('bob'), { node: 1 });
    const lines = [...(await segment()), ...(await segment())];
    const { grant } = await maria.sharing.grant({
      patient,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      months: ['2026-11'],
      expiresAtMs: network.timeMs + 30 * DAY_MS,
      purpose: 'TREAT',
    });
    const open = async () => {
      const { hits } = await bob.sharing.search({ grant, keywords: '*' });
      const { records } = await bob.sharing.openShared({ grant, hits });
      return { hits, texts: records.map(({ resource }) => new TextDecoder().decode(resource)) };
    };
    const before = await open();
    expect(before.texts).toHaveLength(2);
    await dayIsOver();
    const after = await open();
    expect(after.texts).toHaveLength(1);
    const covered = before.hits.map(({ recordId }) => toHex(recordId));
    for (const id of covered) expect(after.texts[0]).toContain(id);
    expect((await bob.sharing.openShared({ grant, hits: before.hits })).records).toEqual([]);
    expect((await readBack(maria, patient)).readings).toEqual(lines.toSorted());
  });

  it('compacting a day does not affect late readings, or readings from the next day or other devices', async () => {
    const { maria } = fixture;
    const patient = maria.keys.id;
    const lines = [...(await segment()), ...(await segment('cuff'))];
    fixture.pass(Date.UTC(2026, 10, 23, 0, 0, 30) - fixture.time.wallMs);
    for (let i = 0; i < 2; i += 1) lines.push(...(await segment()));
    gateway.compact();
    await settled();
    const { readings, objects } = await readBack(maria, patient);
    expect(readings).toEqual(lines.toSorted());
    const kinds = objects.map(({ tags }) => tags.join());
    expect(kinds.filter((kind) => kind === 'segment').length).toBeLessThanOrEqual(2);
    lines.push(...(await segment()), ...(await segment('cuff')));
    expect((await readBack(maria, patient)).readings).toEqual(lines.toSorted());
    await dayIsOver();
    expect((await readBack(maria, patient)).readings).toEqual(lines.toSorted());
  });

  it('does not compact a day if the keys for its month are gone', async () => {
    const { maria, enrolment } = fixture;
    const patient = maria.keys.id;
    const lines = await segment();
    await maria.care.startGeneration(patient);
    await maria.care.giveKits(patient, {
      device: enrolment.keys.id,
      categories: ['vital-signs'],
      months: ['2026-12'],
    });
    fixture.pass(Date.UTC(2026, 11, 1, 8) - fixture.time.wallMs);
    const later = pulseReadings(READINGS, n, fixture.time.wallMs - 60_000);
    await fixture.post(url, 'watch-1', later);
    gateway.segment();
    gateway.compact();
    await settled();
    fixture.pass(DAY_MS);
    gateway.compact();
    await settled();
    expect((await readBack(maria, patient)).readings).toEqual(
      [...lines, ...expectedPulseLines('watch-1', later)].toSorted(),
    );
    expect(readProvisional(get, patient, enrolment.keys.id)).toEqual({ from: null, replaced: 0 });
  });
});
