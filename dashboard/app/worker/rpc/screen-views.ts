/** Gives the calls that make up one screen a single proven view, and lets upkeep follow a call's answer. */
import { mapPerClient, ProvenView, type PhrClient } from '#client/sdk';
import type { CallName } from '../calls.ts';
import type { WorkerContext } from './context.ts';

/** The time that a page needs to draw one answer and make the calls that depend on it. */
const RENDER_MS = 200;
const SCREENS_MAX = 8;

/** The calls that show a chart or a share. None of them changes an entry. */
const READINGS: ReadonlySet<string> = new Set<CallName>([
  'alerts.areLimitsMissing',
  'contact.listUpcomingAppointments',
  'doctor.getPatientBanner',
  'doctor.getSharedGrant',
  'record.buildRecordList',
  'record.getKeyInformation',
  'record.getLatestMeasurements',
  'record.recordView',
  'share.listLateEntries',
  'share.listLeftOut',
  'share.listWithheldCategories',
  'share.previewShare',
  'team.getCare',
]);

/** The saves that are confirmed at their commit, before the emergency summary is updated. */
const SAVES: ReadonlySet<string> = new Set<CallName>([
  'doctor.addNote',
  'entry.addChartEntry',
  'entry.answerCorrection',
  'entry.changeEntry',
  'entry.confirmMedication',
  'entry.correctReading',
  'entry.keepCopy',
  'entry.markEnteredInError',
  'entry.saveEntry',
  'entry.saveHistoryEntry',
  'entry.setDetails',
  'patient.addObservations',
]);

interface Screen {
  readonly view: ProvenView;
  /** A call that is made a second time is a reload, and begins a new screen. */
  readonly calls: Set<string>;
  running: number;
  answeredAtMs: number;
}

const screens = mapPerClient<Screen>(SCREENS_MAX);
const upkeep = new WeakMap<PhrClient, Promise<unknown>>();

export async function runCall(
  name: string,
  handler: (context: WorkerContext, input: never) => unknown,
  context: WorkerContext,
  input: unknown,
): Promise<unknown> {
  if (!READINGS.has(name) && !SAVES.has(name)) return await handler(context, input as never);
  const { client } = context.signedIn();
  const detach = (task: Promise<unknown>): void => {
    const ended = Promise.allSettled([task, upkeep.get(client)]).then(() => undefined);
    upkeep.set(client, ended);
    context.outlast?.(ended);
  };
  if (SAVES.has(name)) return await handler({ ...context, action: { detach } }, input as never);
  const screen = joinScreen(client, name, input);
  screen.running += 1;
  try {
    return await handler({ ...context, action: { detach, known: screen.view } }, input as never);
  } finally {
    screen.running -= 1;
    screen.answeredAtMs = performance.now();
  }
}

/** Makes later calls prove everything again, because the watcher has announced a change. */
export const endScreens = (client: PhrClient): void => screens(client).clear();

/** Resolves when the upkeep that follows earlier calls has ended. */
export const upkeepEnded = (client: PhrClient): Promise<unknown> => Promise.resolve(upkeep.get(client));

function joinScreen(client: PhrClient, name: string, input: unknown): Screen {
  const { patient = '', grant } = (input ?? {}) as { patient?: string; grant?: string };
  const [last, call] = [screens(client).get(grant ?? patient), JSON.stringify([name, input])];
  const isLoading =
    last !== undefined && (last.running > 0 || performance.now() - last.answeredAtMs <= RENDER_MS);
  const screen =
    isLoading && !last.calls.has(call)
      ? last
      : { view: new ProvenView(), calls: new Set<string>(), running: 0, answeredAtMs: 0 };
  screen.calls.add(call);
  screens(client).set(grant ?? patient, screen);
  return screen;
}
