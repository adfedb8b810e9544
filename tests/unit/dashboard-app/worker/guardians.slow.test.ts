import { beforeAll, describe, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { administratorCalls } from '../../../../dashboard/app/worker/administrator/calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { alertCalls } from '../../../../dashboard/app/worker/account/alert-calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import {
  failureCode,
  openClinic,
  registerAndApprove,
  wearableReadings,
  type Clinic,
} from '../../sdk/support/clinic.ts';
import { NETWORK_START_MS } from '../../sdk/support/fake-network.ts';

const DAY_MS = 24 * 3_600_000;

function contextOf(client: PhrClient): WorkerContext {
  const person = { id: toHex(client.keys.id), role: 'patient', state: 'active', name: '' } as const;
  return {
    signedIn: () => ({ client, person }),
    signal: new AbortController().signal,
    progress: () => undefined,
  } as unknown as WorkerContext;
}

let clinic: Clinic;
let [maria, gwen, first, second]: WorkerContext[] = [];
let [patient, guardian] = ['', ''];
const of = (context: WorkerContext | undefined): WorkerContext => {
  if (context === undefined) throw new Error('nobody');
  return context;
};
const pair = () => ({ patient, guardian });
const office = async (who = first) => await administratorCalls['administrator.listGuardianships'](of(who));
const act = async (who: WorkerContext | undefined, what: 'confirm' | 'end') =>
  await administratorCalls['administrator.actOnGuardian'](of(who), { act: what, ...pair() });
const propose = async () =>
  await administratorCalls['administrator.actOnGuardian'](of(first), {
    act: 'propose',
    ...pair(),
    untilMs: clinic.network.timeMs + 90 * DAY_MS,
  });
const whoCanEnd = async () =>
  (await patientCalls['patient.getAccessList'](of(maria))).guardians.map((row) => row.whoCanEnd);
const viewOf = async (who: WorkerContext | undefined) => await patientCalls['patient.listGuardians'](of(who));
const decide = async (who: WorkerContext | undefined, what: `${'accept' | 'vouch' | 'end'}-guardian`) =>
  await alertCalls['account.decide'](of(who), { act: what, person: patient, guardian });
const open = async () => await recordCalls['record.buildRecordList'](of(gwen), { patient, count: 60 });
const newest = async () => await recordCalls['record.newestRecordRows'](of(gwen), { patient, count: 60 });

beforeAll(async () => {
  // The pages read the date from the system clock, so set it to the network's.
  vi.setSystemTime(NETWORK_START_MS);
  clinic = await openClinic();
  const { network, maria: owner, administrators } = clinic;
  await owner.records.upload({ patient: owner.keys.id, records: wearableReadings(4) });
  const acting = await registerAndApprove(network, 'gwen', 'patient', 1);
  [maria, gwen, first, second] = [owner, acting, ...administrators].map(contextOf);
  [patient, guardian] = [toHex(owner.keys.id), toHex(acting.keys.id)];
});

describe('guardians in the dashboard', () => {
  it('a guardian is proposed by one administrator, refused by the patient, and proposed again', async () => {
    await propose();
    expect((await office()).rows).toMatchObject([{ ...pair(), state: 'proposed', isProposedByMe: true }]);
    expect((await office(second)).rows).toMatchObject([{ isProposedByMe: false }]);
    const tasksOf = (who: typeof first) => administratorCalls['administrator.countPeopleTasks'](of(who));
    expect((await tasksOf(first)).guardians).toEqual({ due: 0, later: 1 });
    expect((await tasksOf(second)).guardians).toEqual({ due: 1, later: 0 });
    expect(await failureCode(act(first, 'confirm'))).toBe('already-decided-by-sender');
    expect((await viewOf(gwen)).wards).toMatchObject([{ patient, state: 'proposed', hasKeys: false }]);
    await decide(maria, 'end-guardian');
    expect((await viewOf(maria)).guardians).toMatchObject([{ guardian, state: 'ended' }]);
    await propose();
    expect((await viewOf(gwen)).wards).toHaveLength(1);
    expect(await failureCode(open())).toBe('no-access');
  });

  it("a guardian needs keys to open the record, and opening it adds an entry to the patient's audit list", async () => {
    await act(second, 'confirm');
    const waiting = {
      state: 'waiting',
      fromMs: expect.closeTo(clinic.network.timeMs + 7 * DAY_MS, -5) as number,
    };
    expect((await viewOf(maria)).guardians).toMatchObject([{ ...waiting, keys: 'none' }]);
    expect(await whoCanEnd()).toEqual(['caller']);
    expect((await office()).rows).toMatchObject([waiting]);
    expect(await failureCode(open())).toBe('no-access');
    // A patient who lacks capacity cannot hand over keys either, so her doctor vouches for the guardian.
    await decide(contextOf(clinic.alice), 'vouch-guardian');
    expect((await viewOf(maria)).guardians).toMatchObject([{ state: 'active', keys: 'newest' }]);
    expect(await whoCanEnd()).toEqual(['doctor']);
    expect(await failureCode(decide(maria, 'end-guardian'))).toBe('not-permitted');
    expect((await viewOf(gwen)).wards).toMatchObject([{ state: 'active', hasKeys: true }]);
    const { rows, isComplete } = await open();
    expect(isComplete).toBe(true);
    expect(rows.length).toBeGreaterThan(0);
    expect(await newest()).toEqual(rows);
    const { lines: seen } = await clinic.maria.audit.whoHasSeen(clinic.maria.keys.id);
    expect(seen.some(({ actor, kind }) => toHex(actor) === guardian && kind === 'access.report')).toBe(true);
  });

  it('a former guardian cannot open the record in the dashboard, or decrypt anything written after a key renewal', async () => {
    await patientCalls['patient.resignAsGuardian'](of(gwen), { patient });
    expect(await failureCode(open())).toBe('no-access');
    expect(await failureCode(newest())).toBe('no-access');
    // The former guardian still has the keys that he was given, and the page says so until they are renewed.
    expect((await viewOf(maria)).guardians).toMatchObject([{ state: 'ended', keys: 'newest' }]);
    await patientCalls['patient.renewKeys'](of(maria));
    expect((await viewOf(maria)).guardians).toMatchObject([{ state: 'ended', keys: 'older' }]);
  });

  it('a guardianship expires automatically, and an unknown person cannot be proposed', async () => {
    await propose();
    await act(second, 'confirm');
    // The keys from the earlier guardianship do not count.
    expect((await viewOf(maria)).guardians).toMatchObject([{ keys: 'none' }]);
    await decide(maria, 'accept-guardian');
    expect((await open()).rows.length).toBeGreaterThan(0);
    clinic.network.timeMs += 91 * DAY_MS;
    // Commit a block at the current time.
    await clinic.maria.records.upload({ patient: clinic.maria.keys.id, records: wearableReadings(1) });
    expect((await viewOf(gwen)).wards).toMatchObject([{ state: 'over' }]);
    expect((await office()).rows).toMatchObject([{ state: 'over' }]);
    expect(await failureCode(open())).toBe('no-access');
    const unknown = { act: 'propose', patient, guardian: 'ab'.repeat(32), untilMs: 0 } as const;
    expect(await failureCode(administratorCalls['administrator.actOnGuardian'](of(first), unknown))).toBe(
      'not-found',
    );
  });
});
