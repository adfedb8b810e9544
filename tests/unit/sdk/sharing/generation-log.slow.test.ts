/** The check before a write finds every departure in the audit log, however much of it the device has read before. */
import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { readAudit, readAuditCount, readKitSerial, STATE, stateKeys } from '#consensus/ledger';
import { LIST } from '../../../../consensus/ledger/schema/list.ts';
import { GenerationLogs } from '../../../../client/sdk/keys/keyring/generation-log.ts';
import { fc } from '../../../seeded.ts';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { addAuditLines } from '../scale/audit-lines.ts';
import { openClinic, registerAndApprove, wearableReadings } from '../support/clinic.ts';
import { fetchUrl } from '../support/fake-responses.ts';

const LINES_MAX = 4_096;

function deviceCache() {
  const rows = new Map();
  const cache = {
    get: async (name) => rows.get(name),
    keep: async (name, bytes) => void rows.set(name, bytes),
  };
  return async () => cache;
}

/** Maria's chart with a second doctor, and Alice's device, which is locked after each write. */
async function openChart() {
  const { network, maria, alice, administrators } = await openClinic();
  const patient = maria.keys.id;
  const get = (key) => network.state.get(key);
  const partner = (await registerAndApprove(network, 'partner', 'doctor')).keys.id;
  await administrators[0].care.assign(patient, partner);
  await maria.care.acceptAssignment(partner);
  const keptKeyrings = deviceCache();
  const asked = new Set<string>();
  const wire: typeof fetch = (url, init) => {
    if (fetchUrl(url).endsWith('/state')) for (const key of JSON.parse(init.body).keys) asked.add(key);
    return network.fetchOf(0)(url, init);
  };
  const write = async (client = network.clientOver(alice.keys, wire, 0, { keptKeyrings })) => {
    const serial = readKitSerial(get, patient);
    asked.clear();
    await client.records.upload({ patient, records: wearableReadings(1, network.timeMs, network.height) });
    const keys = Array.from({ length: readAuditCount(get, patient) }, (_, i) => stateKeys.audit(patient, i));
    const proven = keys.filter((key) => asked.has(toHex(key))).length;
    return { isRenewed: readKitSerial(get, patient) > serial, proven };
  };
  await write();
  return {
    network,
    write,
    writeWithRelease: async () =>
      await write(await releasedClientOf('0.9.0', network, alice.keys, { fetch: wire, keptKeyrings })),
    read: (lines) => addAuditLines(network, alice.keys, { patient }, lines),
    leave: () => network.client(administrators[0].keys).care.endAssignment(patient, partner),
  };
}

describe('a departed doctor’s keys are renewed', () => {
  it('when her departure lies behind hundreds of lines', async () => {
    const { write, read, leave } = await openChart();
    await leave();
    read(300);
    expect(await write()).toMatchObject({ isRenewed: true });
    expect(await write()).toMatchObject({ isRenewed: false });
  });

  it.each(['write', 'writeWithRelease'])(
    'by %s, when she leaves after the device has stored its reading',
    async (by) => {
      const chart = await openChart();
      const { write, read, leave } = chart;
      read(200);
      expect((await write()).proven).toBeGreaterThan(200);
      const afterLock = await write();
      expect(afterLock.isRenewed).toBe(false);
      expect(afterLock.proven).toBeLessThan(20);
      await leave();
      read(80);
      expect(await chart[by]()).toMatchObject({ isRenewed: true });
      expect(await write()).toMatchObject({ isRenewed: false });
    },
  );

  it('when a restart of the network has replaced the lines that the device read, and the cache then works again', async () => {
    const { network, write, read, leave } = await openChart();
    const restart = network.backUp();
    read(100);
    await write();
    restart();
    await leave();
    read(200);
    expect(await write()).toMatchObject({ isRenewed: true });
    read(100);
    await write();
    const afterLock = await write();
    expect(afterLock.isRenewed).toBe(false);
    expect(afterLock.proven).toBeLessThan(20);
  });
});

describe('a reading of a generation’s lines', async () => {
  const { network, maria } = await openClinic();
  const patient = maria.keys.id;
  const real = (key) => network.state.get(key);

  /** An audit log without a network. A line's time is its position. */
  function openLog() {
    const rows = new Map();
    const store = { put: (key, value) => rows.set(toHex(key), value) };
    const get = (key) => rows.get(toHex(key));
    const keptKeyrings = deviceCache();
    const state = {
      term: 0,
      async read(keys) {
        const names = new Set(keys.map((key) => toHex(key)));
        log.requests.push(keys.length);
        return { get: (key) => (names.has(toHex(key)) ? get(key) : expect.unreachable('an unproven key')) };
      },
    };
    const log = {
      state,
      lines: [],
      requests: [],
      serial: 0,
      sinceHeight: 0,
      renew() {
        log.serial += 1;
        log.sinceHeight = log.lines.length + 1;
        STATE.kits.write(store, patient, { ...STATE.kits.read(real, patient), serial: log.serial });
        STATE.kitSince.write(store, patient, log.serial, { height: log.sinceHeight });
      },
      /** Every 37th line is a departure, unless `departureAt` says otherwise. */
      add(count, departureAt = (position) => position % 37 === 0) {
        for (let n = 0; n < count; n += 1) {
          const position = log.lines.length;
          const kind = departureAt(position) ? 'assignment.end' : 'access.report';
          log.lines.push({ ...readAudit(real, patient, 0), height: position + 1, timeMs: position, kind });
          STATE.audit.write(store, patient, position, log.lines.at(-1));
        }
        LIST.audit.count.write(store, patient, { count: log.lines.length });
      },
      openTab() {
        const logs = new GenerationLogs({ chainId: network.chainId, keptKeyrings, state });
        return async () => {
          const { lines, ...rest } = await logs.read(patient, get, {});
          return { ...rest, found: lines.map(({ timeMs }) => timeMs) };
        };
      },
    };
    return log;
  }

  it('equals the plain reading, in two tabs that share a cache and are locked at any time', async () => {
    const step = fc.record({
      renews: fc.nat(7).map((n) => n === 0),
      count: fc.oneof(fc.constantFrom(0, 1, 31, 32, 33, 64, 65, 66, 513), fc.nat(150)),
      tab: fc.nat(1),
      locks: fc.boolean(),
    });
    const property = fc.property(fc.array(step, { maxLength: 12 }), async (steps) => {
      const log = openLog();
      const tabs = [log.openTab(), log.openTab()];
      for (const { renews, count, tab, locks } of steps) {
        if (renews) log.renew();
        log.add(count);
        if (locks) tabs[tab] = log.openTab();
        const own = log.lines.filter(({ height }) => height >= log.sinceHeight);
        const found = own
          .flatMap(({ kind, timeMs }) => (kind === 'assignment.end' ? timeMs : []))
          .toReversed();
        expect(await tabs[tab]()).toMatchObject({ isWhole: true, sinceHeight: log.sinceHeight, found });
      }
    });
    await fc.assert(property, { numRuns: 40 });
  });

  it('takes two requests on a new device, and proves few lines of earlier generations', async () => {
    const log = openLog();
    log.add(2_500);
    log.renew();
    log.add(1_100);
    await log.openTab()();
    expect(log.requests).toHaveLength(2);
    expect(log.requests[0] + log.requests[1]).toBeLessThan(1_100 + 512);
  });

  it('gives up beyond its limit without proving the lines, with or without a stored reading', async () => {
    const log = openLog();
    log.add(10);
    log.renew();
    log.add(LINES_MAX);
    expect(await log.openTab()()).toMatchObject({ isWhole: true });
    log.add(1);
    for (const term of [0, 1]) {
      log.state.term = term;
      log.requests.length = 0;
      expect(await log.openTab()()).toMatchObject({ isWhole: false });
      expect(Math.max(...log.requests)).toBeLessThan(50);
    }
  });

  it('ignores a reading that was stored before a restart of the network', async () => {
    const log = openLog();
    log.add(100, () => false);
    await log.openTab()();
    log.state.term += 1;
    log.lines.length = 50;
    log.add(60, (position) => position === 70);
    expect(await log.openTab()()).toMatchObject({ found: [70] });
  });
});
