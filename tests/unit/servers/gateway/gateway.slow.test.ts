import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { SHORT_TAG_BYTES, utf8 } from '#crypto';
import { decodeBlock } from '#consensus';
import { decodeTransaction, type DecodedTransaction } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { createGatewayClient, withdrawEnrolment, type Gateway } from '#servers/gateway';
import { failureCode, registerAndApprove } from '../../sdk/support/clinic.ts';
import { frontRunAnchors } from '../../sdk/support/front-runner.ts';
import { DEVICE_RECORDS_MAX } from '../../../../client/sdk/network/ledger/long-lane.ts';
import {
  expectedPulseLines,
  GATEWAY_NOW_MS,
  GatewayFixture,
  pulseReadings,
  readBack,
} from './gateway-fixture.ts';
import { until } from '../../../until.ts';

const DAY_MS = 24 * 3_600_000;
let fixture: GatewayFixture;
afterEach(async () => {
  await fixture.close();
});

const sent = async (gateway: Gateway): Promise<void> =>
  await until(() => expect(gateway.status()).toMatchObject({ waiting: 0, messages: 0, failure: null }));

describe('from a wearable to the doctor', () => {
  it('the patient and the doctor can open every reading as it was sent, and find it by code and flag', async () => {
    fixture = await GatewayFixture.open();
    const { gateway, url } = await fixture.gateway();
    const readings = pulseReadings(50);
    const pressure = [
      { n: 51, timeMs: GATEWAY_NOW_MS - 5000, code: '85354-9', values: [162, 98], unit: 'mm[Hg]' },
    ];
    expect(await fixture.post(url, 'watch-1', readings)).toMatchObject({ status: 200, body: { next: 51 } });
    expect((await fixture.post(url, 'watch-1', pressure)).body.accepted).toBe(1);
    const lane = gateway.lane('default')!;
    const send = vi.spyOn(lane, 'send');
    const full = vi.spyOn(lane.queue, 'intake').mockImplementation(() => {
      throw new Error('database or disk is full');
    });
    gateway.segment();
    await until(() => expect(send).toHaveResolvedWith(false));
    expect(gateway.status().failure).not.toBeNull();
    full.mockRestore();
    gateway.segment();
    await sent(gateway);
    const expected = [
      ...expectedPulseLines('watch-1', readings),
      `watch-1 85354-9 ${GATEWAY_NOW_MS - 5000} 162/98`,
    ];
    const patient = fixture.maria.keys.id;
    expect((await readBack(fixture.maria, patient)).readings).toEqual(expected.toSorted());
    await fixture.alice.care.fetchKeys(patient);
    expect((await readBack(fixture.alice, patient, 'flag:abnormal')).readings).toEqual([expected.at(-1)]);
    expect((await readBack(fixture.alice, patient, 'loinc:8867-4 form:segment')).readings).toHaveLength(50);
  });

  it('sends the queue of an enrolment that was left out at first, and ends a withdrawn one', async () => {
    fixture = await GatewayFixture.open();
    const before = await fixture.gateway();
    await fixture.post(before.url, 'watch-1', pulseReadings(5));
    await fixture.stop(before.gateway);
    const institution = { directory: fixture.directory, admits: async () => true, root: new Uint8Array(32) };
    const { gateway } = await fixture.gateway({ enrolments: [], leftOut: ['default', 'app-1'], institution });
    const damaged = join(fixture.directory, 'enrolments', 'app-1');
    mkdirSync(damaged, { recursive: true });
    writeFileSync(join(damaged, 'gateway.json'), '{}');
    withdrawEnrolment(fixture.directory, 'app-1');
    await gateway.scanEnrolments();
    expect.soft(fixture.events).toEqual([{ kind: 'ended', enrolment: 'app-1', givenUp: 0 }]);
    gateway.add(fixture.enrolment);
    expect(gateway.status().messages).toBe(0);
    await sent(gateway);
  });

  it('after a key renewal, the gateway holds readings until the patient provides a new kit, and then continues', async () => {
    fixture = await GatewayFixture.open(['2026-11']);
    const { gateway, url } = await fixture.gateway();
    await fixture.post(url, 'watch-1', pulseReadings(5));
    gateway.segment();
    await sent(gateway);
    await fixture.maria.care.startGeneration(fixture.maria.keys.id);
    fixture.pass(9 * DAY_MS);
    await fixture.post(url, 'watch-1', pulseReadings(5, 6, GATEWAY_NOW_MS + 1000));
    await fixture.post(url, 'watch-1', pulseReadings(5, 11, Date.UTC(2026, 11, 1, 8)));
    gateway.segment();
    await until(() => expect(gateway.status()).toMatchObject({ waiting: 1, failure: 'no-access' }));
    const device = fixture.enrolment.keys.id;
    const plan = { device, categories: ['vital-signs'], months: ['2026-11', '2026-12'] };
    await fixture.maria.care.giveKits(fixture.maria.keys.id, plan);
    await sent(gateway);
    const { readings } = await readBack(fixture.maria, fixture.maria.keys.id);
    expect(readings).toHaveLength(15);
    const { hits } = await fixture.maria.records.search({
      patient: fixture.maria.keys.id,
      categories: ['vital-signs'],
      months: ['2026-11', '2026-12'],
      keywords: '*',
    });
    expect(hits.map(({ compartment }) => compartment.generation).toSorted()).toEqual([0, 1, 1]);
  });

  it('the gateway compacts a day into one record, and gives late readings a record of their own', async () => {
    fixture = await GatewayFixture.open();
    const { gateway, url } = await fixture.gateway();
    const all = [
      pulseReadings(20),
      pulseReadings(20, 21, GATEWAY_NOW_MS + 60_000),
      pulseReadings(20, 41, GATEWAY_NOW_MS + 3_600_000),
    ];
    for (const part of all.slice(0, 2)) {
      await fixture.post(url, 'watch-1', part);
      gateway.segment();
      await sent(gateway);
    }
    fixture.pass(DAY_MS);
    gateway.compact();
    await sent(gateway);
    const before = await readBack(fixture.maria, fixture.maria.keys.id);
    expect(before.readings).toEqual(expectedPulseLines('watch-1', all.slice(0, 2).flat()));
    expect(before.objects.filter(({ tags }) => tags.includes('day'))).toHaveLength(1);
    // The wearable was out of range, so the last hour of that day's readings arrives late.
    await fixture.post(url, 'watch-1', all[2]);
    gateway.segment();
    await sent(gateway);
    fixture.pass(120_000);
    gateway.compact();
    await sent(gateway);
    const after = await readBack(fixture.maria, fixture.maria.keys.id);
    expect(after.readings).toEqual(expectedPulseLines('watch-1', all.flat()));
    const days = after.objects.filter(({ tags }) => tags.includes('day'));
    expect(days.map(({ amended, resource }) => [amended, resource.status]).toSorted()).toEqual([
      [false, 'final'],
      [false, 'final'],
    ]);
    gateway.compact();
    expect(gateway.status().waiting).toBe(0);
  });
});

describe('a search for a range of values', () => {
  it('finds the day with a matching sample, before and after compaction, but not a day without one', async () => {
    fixture = await GatewayFixture.open();
    const { gateway, url } = await fixture.gateway();
    const patient = fixture.maria.keys.id;
    // Disable the alert limits, because urgent segments are not compacted.
    await fixture.alice.alerts.setLimits(patient, { limits: { '8867-4': { low: null, high: null } } });
    const send = async (firstN: number, top: number): Promise<void> => {
      const readings = pulseReadings(20, firstN, fixture.time.wallMs - 60_000).map((one, i) =>
        i === 12 ? { ...one, value: top } : one,
      );
      await fixture.post(url, 'watch-1', readings);
      gateway.segment();
      await sent(gateway);
    };
    const found = async (keywords: string): Promise<string[][]> => {
      const { objects } = await readBack(fixture.maria, patient, keywords);
      return objects
        .map(({ tags, resource }) => [...tags, resource.effectivePeriod!.start.slice(0, 10)])
        .toSorted((a, b) => (a.join() < b.join() ? -1 : 1));
    };
    await send(1, 155);
    fixture.pass(DAY_MS);
    await send(21, 118);
    const ran = ['segment', '2026-11-22'];
    expect(await found('8867-4=150..160')).toEqual([ran]);
    expect(await found('8867-4>=200')).toEqual([]);
    fixture.pass(DAY_MS);
    gateway.compact();
    await sent(gateway);
    expect(await found('form:day')).toEqual([
      ['day', '2026-11-22'],
      ['day', '2026-11-23'],
    ]);
    expect(await found('heart 8867-4=150..160')).toEqual([['day', '2026-11-22']]);
    expect(await found('8867-4=110..120 form:day')).toEqual([['day', '2026-11-23']]);
    expect(await found('8867-4>=200')).toEqual([]);
  });
});

describe('a device that has written for years', () => {
  it('continues its keyword counters with a new client, so that every record stays searchable', async () => {
    fixture = await GatewayFixture.open();
    const { network, maria, enrolment } = fixture;
    const patient = maria.keys.id;
    const write = async (device: PhrClient, month: string, count: number): Promise<void> => {
      const resource = utf8('{}');
      const record = { resource, category: 'vital-signs', month, keywords: ['heart', 'rate'] };
      await device.records.upload({ patient, records: Array.from({ length: count }, () => record) });
    };
    const first = createGatewayClient(enrolment, network.backend, network.fetchOf());
    await write(first, '2026-11', DEVICE_RECORDS_MAX - 1);
    await write(first, '2026-12', 3);
    await write(createGatewayClient(enrolment, network.backend, network.fetchOf()), '2026-12', 2);
    const search = { patient, categories: ['vital-signs'], months: ['2026-12'] };
    const { hits, complete, matched } = await maria.records.search({ ...search, keywords: 'heart rate' });
    expect([hits.length, complete, matched]).toEqual([5, true, 'device']);
  });

  it('writes several streams in one transaction, with one index entry each', async () => {
    fixture = await GatewayFixture.open();
    const { gateway, url } = await fixture.gateway();
    await fixture.post(url, 'watch-1', pulseReadings(50));
    await fixture.post(url, 'bed', pulseReadings(50));
    const { height } = fixture.network;
    gateway.segment();
    await sent(gateway);
    expect(fixture.network.height).toBe(height + 1);
    const { block } = fixture.network.chain.at(-1)!;
    const [{ transaction }] = decodeBlock(block).transactions.map(decodeTransaction) as [DecodedTransaction];
    const tags = transaction.kind === 'record.anchor' ? transaction.body.records.map((one) => one.tags) : [];
    // Only a record's listing tag is full length and has an index entry.
    expect(tags.map((all) => all.filter((tag) => tag.length > SHORT_TAG_BYTES).length)).toEqual([1, 1]);
  });
});

describe('the keys of a gateway', () => {
  it("a gateway's keys can write, but can neither open nor search any lane, including their own", async () => {
    fixture = await GatewayFixture.open();
    const { gateway, url } = await fixture.gateway();
    await fixture.post(url, 'watch-1', pulseReadings(5));
    gateway.segment();
    await sent(gateway);
    await fixture.maria.records.upload({
      patient: fixture.maria.keys.id,
      records: [
        {
          resource: new TextEncoder().encode('{}'),
          category: 'vital-signs',
          month: '2026-11',
          keywords: ['x'],
        },
      ],
    });
    const patient = fixture.maria.keys.id;
    const client = createGatewayClient(fixture.enrolment, fixture.network.backend, fixture.network.fetchOf());
    const keyring = await client.care.fetchKeys(patient);
    expect(keyring).toEqual({ categories: [], kits: 3 });
    for (const { kits, seeds } of client.vault.keyrings) {
      expect(seeds).toEqual([]);
      for (const kit of kits) expect(kit.writer).toEqual(client.keys.id);
    }
    const selection = { patient, categories: ['vital-signs'], months: ['2026-11'], keywords: '*' };
    expect(await failureCode(client.records.search(selection))).toBe('no-access');
    const { hits } = await fixture.maria.records.search(selection);
    expect(hits).toHaveLength(2);
    for (const hit of hits) expect(await failureCode(client.records.open(hit))).toBe('no-access');
  });

  it('the gateway stores no reading, source name or key unencrypted on disk', async () => {
    fixture = await GatewayFixture.open();
    const { gateway, url } = await fixture.gateway();
    const marked = [{ n: 1, timeMs: GATEWAY_NOW_MS, code: '8867-4', value: 123.456789 }];
    await fixture.post(url, 'watch-in-the-hall', marked);
    const needles = ['watch-in-the-hall', '8867-4', '123.45', String(GATEWAY_NOW_MS)].map((text) =>
      Buffer.from(text),
    );
    const float = Buffer.alloc(8);
    float.writeDoubleBE(123.456789);
    const root = Buffer.from(fixture.enrolment.keys.root);
    const search = (): void => {
      const files = readdirSync(fixture.directory);
      expect(files).toContain('queue.sqlite');
      for (const file of files) {
        const bytes = readFileSync(join(fixture.directory, file));
        for (const needle of [...needles, float, root]) expect(bytes.includes(needle), file).toBe(false);
      }
    };
    search();
    gateway.segment();
    search();
    await sent(gateway);
    search();
  });

  it('the gateway stops writing when the patient revokes the device, and keeps the readings that it accepted', async () => {
    fixture = await GatewayFixture.open();
    const { gateway, url } = await fixture.gateway();
    await fixture.maria.care.revokeDevice(fixture.enrolment.keys.id);
    await fixture.post(url, 'watch-1', pulseReadings(5));
    gateway.segment();
    await until(() => expect(gateway.status().failure).toMatch(/forbidden|sender-not-active/));
    expect(gateway.status().waiting).toBe(1);
  });
});

describe('exactly-once storage', () => {
  it('stores each reading once despite node downtime, lost responses and a restart', async () => {
    fixture = await GatewayFixture.open();
    const first = await fixture.gateway();
    // The node accepts the anchor, but the response never arrives.
    let lost = 0;
    fixture.wire = async (path, send) => {
      const response = await send();
      if (!path.endsWith('/transactions')) return response;
      lost += 1;
      throw new TypeError('connection reset');
    };
    const readings = pulseReadings(30);
    await fixture.post(first.url, 'watch-1', readings.slice(0, 10));
    first.gateway.segment();
    await until(() => expect(lost).toBeGreaterThan(0));
    await fixture.stop(first.gateway);
    fixture.wire = () => Promise.reject(new TypeError('no route'));
    const second = await fixture.gateway();
    await fixture.post(second.url, 'watch-1', readings.slice(10, 20));
    second.gateway.segment();
    await until(() => expect(second.gateway.status().failure).toBe('unreachable'));
    await fixture.post(second.url, 'watch-1', readings.slice(20));
    await fixture.stop(second.gateway);
    fixture.wire = (_path, send) => send();
    const third = await fixture.gateway();
    await sent(third.gateway);
    const { readings: seen, objects } = await readBack(fixture.maria, fixture.maria.keys.id);
    expect(seen).toEqual(expectedPulseLines('watch-1', readings));
    expect(new Set(objects.map(({ id }) => id)).size).toBe(objects.length);
    expect((await fixture.post(third.url, 'watch-1', readings)).body).toMatchObject({
      error: { code: 'replayed', facts: { next: 31 } },
    });
  });

  it('stores each reading once even if an attacker saw the ids in transit and anchored other content under them', async () => {
    fixture = await GatewayFixture.open();
    const mallory = await registerAndApprove(fixture.network, 'mallory', 'patient', 2);
    const seen = frontRunAnchors(fixture.network, mallory, 2);
    const { gateway, url } = await fixture.gateway();
    const readings = pulseReadings(20);
    await fixture.post(url, 'watch-1', readings.slice(0, 10));
    gateway.segment();
    await until(() => expect(seen.taken).toBeGreaterThan(0));
    await sent(gateway);
    await fixture.post(url, 'watch-1', readings.slice(10));
    gateway.segment();
    await sent(gateway);
    const { readings: found, objects } = await readBack(fixture.maria, fixture.maria.keys.id);
    expect(found).toEqual(expectedPulseLines('watch-1', readings));
    expect(objects).toHaveLength(2);
  });

  it('refuses to start a second gateway on the same directory', async () => {
    fixture = await GatewayFixture.open();
    await fixture.gateway();
    await expect(fixture.gateway()).rejects.toMatchObject({ code: 'already-running' });
  });
});
