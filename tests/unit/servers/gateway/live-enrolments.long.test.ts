import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { toBase64Url } from '#crypto';
import { listEnrolments, openEnrolments, withdrawEnrolment, type Gateway } from '#servers/gateway';
import {
  expectedPulseLines,
  GATEWAY_FIXTURE_PASSPHRASE,
  GatewayFixture,
  pulseReadings,
  readBack,
} from './gateway-fixture.ts';
import { until } from '../../../until.ts';

let fixture: GatewayFixture;
beforeEach(async () => {
  fixture = await GatewayFixture.open();
});
afterEach(() => fixture.close());

const enrolmentFile = (bed: string): string => join(fixture.directory, 'enrolments', bed, 'gateway.json');
const other = (bed: string) => {
  const found = fixture.others.get(bed);
  if (found === undefined) throw new Error(`nobody is in ${bed}`);
  return found;
};
const post = (url: string, bed: string, readings: unknown) =>
  fixture.post(url, `${bed}/watch`, readings, other(bed).secrets.secretOf('watch'));
const seenOf = async (bed: string): Promise<string[]> => {
  const { client } = other(bed);
  return (await readBack(client, client.keys.id)).readings;
};
const eventually = async (check: () => void | Promise<void>): Promise<void> => await until(check);
const served = (gateway: Gateway): string[] => Object.keys(gateway.status().enrolments);
const kinds = (bed: string): string[] =>
  fixture.events.filter(({ enrolment }) => enrolment === bed).map(({ kind }) => kind);
const cutOff = (): void => {
  fixture.wire = () => Promise.reject(new TypeError('no route'));
};
const connect = (): void => {
  fixture.wire = (_path, send) => send();
};
/** Starts the gateway from its files, as "phr gateway run" does. */
const restarted = async (): Promise<{ gateway: Gateway; url: string }> => {
  const { enrolments, leftOut } = await openEnrolments({
    backend: fixture.network.backend,
    directory: fixture.directory,
    passphrase: GATEWAY_FIXTURE_PASSPHRASE,
  });
  return await fixture.gateway({ enrolments, leftOut: leftOut.map(({ name }) => name) });
};

describe('a new enrolment', () => {
  it('loads a new enrolment into a running gateway without disturbing existing ones', async () => {
    const { gateway, url } = await fixture.gateway();
    await fixture.post(url, 'watch', pulseReadings(3));
    await fixture.enrol('bed-2');
    // The gateway detects the new enrolment by itself.
    await eventually(() => expect(served(gateway)).toEqual(['default', 'bed-2']));
    expect(kinds('bed-2')).toEqual(['taken-up']);
    expect((await post(url, 'bed-2', pulseReadings(5))).status).toBe(200);
    expect((await fixture.post(url, 'watch', pulseReadings(3, 4))).status).toBe(200);
    gateway.segment();
    await eventually(async () =>
      expect(await seenOf('bed-2')).toEqual(expectedPulseLines('watch', pulseReadings(5))),
    );
    await eventually(async () =>
      expect((await readBack(fixture.maria, fixture.maria.keys.id)).readings).toHaveLength(6),
    );
  });

  it('reports an enrolment once if it cannot be opened or is for another network, and loads it once it is fixed', async () => {
    await fixture.enrol('bed-2');
    const sound = readFileSync(enrolmentFile('bed-2'), 'utf8');
    const genesis = toBase64Url(fixture.enrolment.genesis);
    fixture.others.clear();
    rmSync(dirname(enrolmentFile('bed-2')), { recursive: true });
    const { gateway, url } = await fixture.gateway();
    for (const bed of ['bed-3', 'bed-4']) mkdirSync(dirname(enrolmentFile(bed)), { recursive: true });
    writeFileSync(enrolmentFile('bed-3'), '{}');
    writeFileSync(enrolmentFile('bed-4'), sound.replace(genesis, `${genesis.slice(0, -4)}AAAA`));
    mkdirSync(join(fixture.directory, 'enrolments', 'Somebody’s Name'));
    await gateway.scanEnrolments();
    await gateway.scanEnrolments();
    expect(fixture.events).toMatchObject([
      { kind: 'left-out', enrolment: 'bed-3', error: { code: 'disk-damaged' } },
      { kind: 'left-out', enrolment: 'bed-4', error: { code: 'other-network' } },
    ]);
    expect(gateway.leftOut).toEqual(['bed-3', 'bed-4']);
    expect((await fixture.post(url, 'watch', pulseReadings(1))).status).toBe(200);
    expect((await fixture.post(url, 'bed-4/watch', pulseReadings(1))).body.error?.code).toBe(
      'source-unknown',
    );
    writeFileSync(enrolmentFile('bed-4'), sound);
    await gateway.scanEnrolments();
    expect(served(gateway)).toEqual(['default', 'bed-4']);
    expect(gateway.leftOut).toEqual(['bed-3']);
    expect(fixture.events.map(({ kind }) => kind)).toEqual(['left-out', 'left-out', 'taken-up']);
  });

  it('skips a new enrolment while the gateway is at its limit, until another enrolment ends', async () => {
    await fixture.enrol('bed-2');
    const { gateway, url } = await fixture.gateway({ enrolmentsMax: 2 });
    await fixture.enrol('bed-3');
    await gateway.scanEnrolments();
    await gateway.scanEnrolments();
    expect(fixture.events).toMatchObject([
      {
        kind: 'left-out',
        enrolment: 'bed-3',
        error: { code: 'sources-full', facts: { enrolmentsMax: 2 } },
      },
    ]);
    expect(await post(url, 'bed-3', pulseReadings(1))).toMatchObject({
      status: 401,
      body: { error: { code: 'source-unknown' } },
    });
    withdrawEnrolment(fixture.directory, 'bed-2');
    await eventually(async () => {
      await gateway.scanEnrolments();
      expect(served(gateway)).toEqual(['default', 'bed-3']);
    });
    expect((await post(url, 'bed-3', pulseReadings(1))).status).toBe(200);
  });

  it('gives an enrolment its own lanes and counters if it reuses the name of an ended one', async () => {
    await fixture.enrol('bed-2');
    const { gateway, url } = await fixture.gateway();
    const before = other('bed-2');
    await post(url, 'bed-2', pulseReadings(5));
    withdrawEnrolment(fixture.directory, 'bed-2');
    await eventually(async () => {
      await gateway.scanEnrolments();
      expect(kinds('bed-2')).toEqual(['withdrawn', 'ended']);
    });
    await fixture.enrol('bed-2', 'who comes after');
    await gateway.scanEnrolments();
    const old = before.secrets.secretOf('watch');
    expect((await fixture.post(url, 'bed-2/watch', pulseReadings(1, 9), old)).body.error?.code).toBe(
      'forged',
    );
    expect((await post(url, 'bed-2', pulseReadings(2))).body.next).toBe(3);
    gateway.segment();
    await eventually(async () => expect(await seenOf('bed-2')).toHaveLength(2));
    const { readings } = await readBack(before.client, before.client.keys.id);
    expect(readings).toEqual(expectedPulseLines('watch', pulseReadings(5)));
  });
});

describe('an enrolment that is withdrawn before everything is sent', () => {
  const stuck = async (): Promise<{ gateway: Gateway; url: string }> => {
    await fixture.enrol('bed-2');
    cutOff();
    const running = await fixture.gateway();
    await post(running.url, 'bed-2', pulseReadings(5));
    running.gateway.segment();
    await post(running.url, 'bed-2', pulseReadings(7).slice(5));
    await eventually(() => expect(running.gateway.status().failure).toBe('unreachable'));
    return running;
  };

  it('refuses new readings, sends its backlog when the node is back, and only then deletes its keys', async () => {
    const { gateway, url } = await stuck();
    expect(withdrawEnrolment(fixture.directory, 'bed-2')).toEqual({ kind: 'running' });
    expect((await post(url, 'bed-2', pulseReadings(1, 8))).body.error?.code).toBe('source-unknown');
    await gateway.scanEnrolments();
    expect(fixture.events).toEqual([{ kind: 'withdrawn', enrolment: 'bed-2', readings: 7 }]);
    expect(existsSync(enrolmentFile('bed-2'))).toBe(true);
    expect(listEnrolments(fixture.directory)).toMatchObject([
      { name: 'default', isWithdrawn: false },
      { name: 'bed-2', isWithdrawn: true },
    ]);
    connect();
    await eventually(async () => {
      await gateway.scanEnrolments();
      expect(fixture.events.slice(1)).toEqual([{ kind: 'ended', enrolment: 'bed-2', givenUp: 0 }]);
    });
    expect(await seenOf('bed-2')).toEqual(expectedPulseLines('watch', pulseReadings(7)));
    expect(existsSync(dirname(enrolmentFile('bed-2')))).toBe(false);
    expect(served(gateway)).toEqual(['default']);
  });

  it('loses nothing if the gateway restarts before the node is back', async () => {
    const first = await stuck();
    withdrawEnrolment(fixture.directory, 'bed-2');
    await fixture.stop(first.gateway);
    // Withdraw again while no gateway is running; the result reports what is pending.
    expect(withdrawEnrolment(fixture.directory, 'bed-2')).toEqual({ kind: 'waits', readings: 7 });
    const second = await restarted();
    expect((await post(second.url, 'bed-2', pulseReadings(1, 8))).body.error?.code).toBe('source-unknown');
    connect();
    await eventually(async () => {
      await second.gateway.scanEnrolments();
      expect(fixture.events.at(-1)).toEqual({ kind: 'ended', enrolment: 'bed-2', givenUp: 0 });
    });
    expect(await seenOf('bed-2')).toEqual(expectedPulseLines('watch', pulseReadings(7)));
    expect(existsSync(enrolmentFile('bed-2'))).toBe(false);
  });

  it('keeps readings that the ledger refuses after a revocation, until they are discarded and counted', async () => {
    const { gateway } = await stuck();
    const { client, enrolment } = other('bed-2');
    await client.care.revokeDevice(enrolment.keys.id);
    connect();
    withdrawEnrolment(fixture.directory, 'bed-2');
    await eventually(async () => {
      await gateway.scanEnrolments();
      expect(gateway.status().enrolments['bed-2']).toMatch(/forbidden|sender-not-active/);
    });
    expect(kinds('bed-2')).toEqual(['withdrawn']);
    expect(existsSync(enrolmentFile('bed-2'))).toBe(true);
    expect(withdrawEnrolment(fixture.directory, 'bed-2', 'give-up')).toEqual({ kind: 'running' });
    await eventually(async () => {
      await gateway.scanEnrolments();
      expect(fixture.events.at(-1)).toEqual({ kind: 'ended', enrolment: 'bed-2', givenUp: 7 });
    });
    expect(existsSync(enrolmentFile('bed-2'))).toBe(false);
    expect(await seenOf('bed-2')).toEqual([]);
  });

  it('discards an enrolment immediately while no gateway is running, without affecting other enrolments', async () => {
    const first = await stuck();
    await fixture.post(first.url, 'watch', pulseReadings(3));
    await fixture.stop(first.gateway);
    expect(withdrawEnrolment(fixture.directory, 'bed-2', 'give-up')).toEqual({ kind: 'ended', givenUp: 7 });
    expect(withdrawEnrolment(fixture.directory, 'default')).toEqual({ kind: 'waits', readings: 3 });
    expect(listEnrolments(fixture.directory)).toMatchObject([{ name: 'default', isWithdrawn: true }]);
    connect();
    const second = await restarted();
    await eventually(async () => {
      await second.gateway.scanEnrolments();
      expect(fixture.events.at(-1)).toEqual({ kind: 'ended', enrolment: 'default', givenUp: 0 });
    });
    expect((await readBack(fixture.maria, fixture.maria.keys.id)).readings).toHaveLength(3);
    expect(listEnrolments(fixture.directory)).toEqual([]);
  });

  it("the gateway reports unreadable readings at the next start if the enrolment's folder was deleted", async () => {
    const first = await stuck();
    await fixture.stop(first.gateway);
    rmSync(dirname(enrolmentFile('bed-2')), { recursive: true });
    fixture.others.clear();
    await fixture.gateway();
    expect(fixture.events).toEqual([{ kind: 'ended', enrolment: 'bed-2', givenUp: 7 }]);
  });

  it('a damaged enrolment also ends once it has no pending data or is discarded', async () => {
    const first = await stuck();
    await fixture.stop(first.gateway);
    writeFileSync(enrolmentFile('bed-2'), '{}');
    fixture.others.clear();
    const { gateway } = await fixture.gateway({ leftOut: ['bed-2'] });
    expect(withdrawEnrolment(fixture.directory, 'bed-2')).toEqual({ kind: 'running' });
    await gateway.scanEnrolments();
    expect(gateway.leftOut).toEqual(['bed-2']);
    expect(existsSync(enrolmentFile('bed-2'))).toBe(true);
    withdrawEnrolment(fixture.directory, 'bed-2', 'give-up');
    await gateway.scanEnrolments();
    expect(fixture.events).toEqual([{ kind: 'ended', enrolment: 'bed-2', givenUp: 7 }]);
    expect(gateway.leftOut).toEqual([]);
    expect(existsSync(enrolmentFile('bed-2'))).toBe(false);
    expect(served(gateway)).toEqual(['default']);
  });
});
