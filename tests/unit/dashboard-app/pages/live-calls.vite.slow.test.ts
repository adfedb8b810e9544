import { act } from 'preact/test-utils';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { useAllergyCheck } from '../../../../dashboard/app/pages/entry/allergy-check.tsx';
import { confirmationOf } from '../../../../dashboard/app/pages/entry/medicine-warnings.ts';
import { failedReloads, followClient, liveState } from '../../../../dashboard/app/state/live.ts';
import { session } from '../../../../dashboard/app/state/session.ts';
import { tasksRevision } from '../../../../dashboard/app/state/tasks.ts';
import { unsavedWrites } from '../../../../dashboard/app/state/unsaved-writes.ts';
import { useAction } from '../../../../dashboard/app/state/use-action.ts';
import { useCall, useInitialCall, useRowsCall } from '../../../../dashboard/app/state/use-call.ts';
import { useWatchedChart } from '../../../../dashboard/app/state/use-watched-chart.ts';
import { mountHook } from './hooks.ts';

/** The worker. It answers at once, unless `answers` has a function for the call. */
const { calls, answers } = vi.hoisted(() => ({ calls: [], answers: new Map() }));
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({
  call: (name, input, init) =>
    new Promise((resolve, reject) => {
      calls.push({ name, input, resolve, reject, ...init });
      if (answers.has(name)) answers.get(name)().then(resolve, reject);
      else if (!name.startsWith('live.')) resolve(name === 'outbox.beginWrite' ? input : { ...input });
    }),
}));
// The answers here are not the shapes that views are read from.
vi.mock('../../../../dashboard/app/state/reported-views.ts', () => ({
  viewsOf: () => [],
  reportViews() {},
  useReportedViews() {},
}));

const CHART = 'record.getKeyInformation';
const ME = { kind: 'signed-in', person: { id: 'me', role: 'patient', state: 'active', name: '' } };
const never = () => new Promise(() => undefined);
const failing = (code: string) => () => Promise.reject({ code, facts: {} });
const named = (name: string) => calls.filter((one) => one.name === name);
const loads = (name = CHART): number => named(name).length;
const changed = (...patients: string[]) => ({ kind: 'patients', patients });
const wait = (ms: number) => act(async () => void (await vi.advanceTimersByTimeAsync(ms)));
async function pass(event?: object, ms = 15_000): Promise<void> {
  await act(async () => void (event && named('live.follow').at(-1).onPart(event)));
  await wait(ms);
}
const openChart = (patient = 'erna') => mountHook(() => useCall(CHART, { patient }));

beforeEach(() => {
  calls.length = 0;
  answers.clear();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('document', new EventTarget());
  vi.stubGlobal('location', { pathname: '/', search: '' });
  session.value = { kind: 'signed-out' };
  session.value = ME;
  onTestFinished(followClient());
});
afterEach(() => void vi.useRealTimers());

describe('a read', () => {
  it.each([
    [CHART, { patient: '' }],
    ['record.buildRecordList', { patient: 'me' }],
    ['entry.listAllergens', { patient: 'me' }],
    ['contact.getConversation', { patient: 'me' }],
    ['team.getWardList', { patients: ['me'] }],
    ['patient.getEmergencySettings', undefined],
  ])('of %s follows its patient once, and neither others nor audit lines', async (name, input) => {
    await mountHook(() => useCall(name, input));
    for (const event of [changed('omar'), { kind: 'audit', patients: ['me'] }, { kind: 'time' }])
      await pass(event);
    expect(loads(name)).toBe(1);
    await pass(changed('me'));
    await act(() => void (tasksRevision.value += 1));
    await pass();
    expect(loads(name)).toBe(2);
    await pass({ kind: 'patients', patients: undefined });
    expect([loads(name), loads('live.watchChart')]).toEqual([3, 0]);
  });

  it('that fills a form or a confirmation is never repeated by a change', async () => {
    await mountHook(() => [
      useCall('entry.readEntry', { patient: 'erna' }),
      useCall('team.getDischarge', { patient: 'erna' }),
      useInitialCall('record.recordView', { patient: 'erna' }),
    ]);
    await pass(changed('erna'));
    expect(['entry.readEntry', 'team.getDischarge', 'record.recordView'].map(loads)).toEqual([1, 1, 1]);
  });

  it('of a share follows only its patient, once the worker has named her', async () => {
    await mountHook(() => [
      useWatchedChart({ patient: '', grant: 'g' }),
      useCall(CHART, { patient: '', grant: 'g' }),
    ]);
    named('live.watchChart')[0].onPart('erna');
    await pass(changed('omar'));
    await pass(changed('erna'));
    expect(loads()).toBe(2);
  });

  it('of a ward asks only for the rows that changed, including those whose reload failed', async () => {
    const ward = await mountHook(() =>
      useRowsCall('team.getWardList', { patients: ['erna', 'omar', 'ove'] }),
    );
    answers.set('team.getWardList', failing('unavailable'));
    await pass(changed('omar', 'stranger'));
    expect(ward.current.state).toMatchObject({ outdated: 'failed', outdatedPatients: ['omar'] });
    answers.clear();
    await pass(changed('ove'));
    expect(named('team.getWardList').map(({ input }) => input.patients.join())).toEqual([
      'erna,omar,ove',
      'omar',
      'omar,ove',
    ]);
    expect(ward.current.state.outdated).toBeUndefined();
  });

  it('neither watches nor reloads in a hidden tab, and catches up when it is shown', async () => {
    await mountHook(() => [useWatchedChart({ patient: 'erna' }), useCall(CHART, { patient: 'erna' })]);
    const hide = (hidden: boolean) =>
      act(async () => void Object.assign(document, { hidden }).dispatchEvent(new Event('visibilitychange')));
    await hide(true);
    await pass(changed('erna'));
    expect([loads(), named('live.watchChart').at(-1).signal.aborted]).toEqual([1, true]);
    await hide(false);
    await wait(0);
    expect([loads(), named('live.watchChart').at(-1).signal.aborted]).toEqual([2, false]);
  });

  it('asks again for records that the node could not get', async () => {
    await mountHook(() => useCall(CHART, { patient: 'ove', proof: { unavailable: [] } }));
    await wait(30_000);
    expect(loads()).toBe(2);
  });
});

describe('an own save', () => {
  it.each(['before', 'after', 'never'])(
    'reloads the chart once if its event comes %s its answer',
    async (when) => {
      answers.set('entry.saveEntry', never);
      const page = await mountHook(() => [
        useCall(CHART, { patient: 'erna' }),
        useAction('entry.saveEntry', { title: 'Save' }),
      ]);
      const [chart, save] = page.current;
      void save.run({ patient: 'erna' }).then(chart.reload);
      await wait(0);
      await pass(when === 'before' ? changed('erna') : undefined, 500);
      named('entry.saveEntry')[0].resolve({ height: 7 });
      await wait(500);
      await pass(when === 'after' ? changed('erna') : undefined, 0);
      expect(loads()).toBe(when === 'never' ? 1 : 2);
      await pass();
      expect(loads()).toBe(2);
    },
  );

  it('that its last check stops is not sent, and stays in view if its form has closed', async () => {
    const form = await mountHook(() => useAction('entry.saveEntry', { title: 'Ibuprofen' }));
    const check = Promise.withResolvers<boolean>();
    const saving = form.current.run({ patient: 'erna' }, () => check.promise);
    await form.unmount();
    check.resolve(false);
    expect([await saving, loads('entry.saveEntry')]).toEqual([undefined, 0]);
    expect(unsavedWrites.value).toMatchObject([{ title: 'Ibuprofen', isRunning: false }]);
  });
});

describe('an outdated result', () => {
  it('says so only if its reload is slow', async () => {
    const chart = await openChart();
    answers.set(CHART, never);
    await pass(changed('erna'), 500);
    expect(chart.current.outdated).toBeUndefined();
    await wait(1_000);
    expect(chart.current.outdated).toBe('updating');
    await act(async () => named(CHART)[1].resolve('new'));
    await wait(0);
    expect(chart.current).toMatchObject({ value: 'new', outdated: undefined });
  });

  it('says so at once if it is an old copy from the cache', async () => {
    answers.set(CHART, never);
    const chart = await openChart();
    const marks = [];
    const [{ onPart, resolve }] = named(CHART);
    for (const answer of [() => onPart({}), () => onPart({ isOutdated: true }), () => resolve({})]) {
      await act(async () => answer());
      await wait(0);
      marks.push(chart.current.outdated);
    }
    expect(marks).toEqual([undefined, 'updating', undefined]);
  });

  it('stays after a failed reload, which is tried again, but not after a refusal', async () => {
    const chart = await openChart();
    answers.set(CHART, failing('rate-limited'));
    await pass(changed('erna'));
    expect([chart.current.kind, chart.current.outdated, failedReloads.value.length]).toEqual([
      'ready',
      'failed',
      1,
    ]);
    answers.set(CHART, failing('no-access'));
    await pass();
    expect([chart.current.kind, failedReloads.value.length]).toEqual(['failed', 0]);
  });

  it('says so from the moment of unlocking, and is reloaded once', async () => {
    const chart = await openChart();
    await act(() => void (session.value = { kind: 'locked', name: '', reason: 'idle' }));
    await pass();
    await act(() => void (session.value = ME));
    await wait(500);
    expect([chart.current.outdated, loads()]).toEqual(['updating', 1]);
    await pass({ kind: 'patients', patients: undefined });
    expect([chart.current.outdated, loads()]).toEqual([undefined, 2]);
  });
});

describe('the check of a medicine as it is saved', () => {
  const listing =
    (...names: string[]) =>
    async () => ({
      allergies: names.map((name) => ({ text: name, names: [name] })),
      medicines: [],
      isComplete: true,
    });
  async function recheck(answer: () => Promise<unknown>, ...confirmed: object[]): Promise<number> {
    answers.set('entry.listAllergens', listing('Latex'));
    const confirmation = { value: confirmationOf('Ibuprofen', confirmed), onChange: () => undefined };
    const form = await mountHook(() =>
      useAllergyCheck({ chart: { chartRef: { patient: 'erna' } }, record: '' }, 'Ibuprofen', confirmation),
    );
    await wait(0);
    expect(form.current.warning).toBeUndefined();
    answers.set('entry.listAllergens', answer);
    const problems = form.current.recheck();
    await pass();
    expect(form.current.problems).toEqual(await problems);
    return form.current.problems.length;
  }
  const [MATCH, UNREACHED] = [{ kind: 'match', text: 'Ibuprofen' }, { kind: 'unreached' }];

  it.each([
    ['passes if nothing new matches', listing('Latex', 'Egg'), [], 0],
    ['stops for an allergy that no event has announced', listing('Ibuprofen'), [], 1],
    ['passes once that is confirmed', listing('Ibuprofen'), [MATCH, UNREACHED], 0],
    ['stops for it although another warning was confirmed', listing('Ibuprofen'), [UNREACHED], 1],
    ['stops if the connection is cut', failing('unreachable'), [], 1],
    ['stops if the connection is silent', never, [], 1],
    ['passes without a connection once that is confirmed', never, [UNREACHED], 0],
  ])('%s', async (_, answer, confirmed, problems) => {
    expect(await recheck(answer, ...confirmed)).toBe(problems);
  });
});

it('says when the client could not start, and tries again', async () => {
  await act(async () => named('live.follow')[0].reject(new Error('unreachable')));
  expect(liveState.value).toBe('lost');
  await pass();
  expect([liveState.value, named('live.follow').length]).toEqual(['live', 2]);
});
