/**
 * Notices for a doctor about team patients who have no account. Checking for notices also activates approved
 * cards.
 */
import { HOUR_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import {
  ClientError,
  mapConcurrently,
  reuse,
  UNNAMED_PATIENT,
  type HomeTeamNotice,
  type PhrClient,
} from '#client/sdk';
import { loadReadMarks, saveReadMarks, termMark } from '../browser-store/read-marks.ts';
import { careIndex } from '../care-index.ts';
import { lookUpPeople } from '../directory.ts';
import { tryOpenEmergencyReason } from '../emergencies.ts';
import { listChartAccess } from '../record/chart-access.ts';
import { tryLoadPatientIdentity } from '../record/patient-identity.ts';
import { callerOf, type Caller, type WorkerContext } from '../rpc/context.ts';
import { lookUpTeams } from '../team/teams.ts';

const markOf = (client: PhrClient): string => termMark(client, 'home team');

/** Poll for due cards: a hold expires without a transaction, and the patient may be waiting at the desk. */
const CARD_CHECK_MS = 60_000;
const RECOUNT_MS = HOUR_MS;
/** Limits the names loaded, because each one needs the patient's keys. */
const NAMES_MAX = 50;

export async function countHomeNotices(context: WorkerContext): Promise<number> {
  return (await unseenNotices(context, { isFresh: false })).length;
}

export async function listHomeNotices(context: WorkerContext) {
  const { client, options } = callerOf(context);
  const notices = await unseenNotices(context, { isFresh: true });
  const patients = [...new Set(notices.map(({ patient }) => toHex(patient)))].slice(0, NAMES_MAX);
  const [names, teamOf, who] = await Promise.all([
    mapConcurrently(patients, (id) => tryLoadPatientIdentity(listChartAccess(context, id))),
    lookUpTeams(
      client,
      notices.flatMap((one) => (one.kind === 'admission' ? one.team : [])),
      options,
    ),
    lookUpPeople(
      client,
      notices.flatMap((one) => (one.kind === 'emergency' ? one.doctor : [])),
      options,
    ),
  ]);
  return await mapConcurrently(notices, async (one) => {
    const id = toHex(one.patient);
    const patient = { id, ...(names[patients.indexOf(id)] ?? UNNAMED_PATIENT) };
    if (one.kind === 'card') return { ...one, patient };
    if (one.kind === 'admission') return { ...one, patient, team: teamOf(one.team) };
    const text = (await tryOpenEmergencyReason(client, one.emergency, options))?.text ?? null;
    return { ...one, patient, emergency: toHex(one.emergency), doctor: who(one.doctor), text };
  });
}

export async function markHomeNoticesSeen(
  context: WorkerContext,
  { height }: { height: number },
): Promise<true> {
  const mark = { height, records: 0, unread: 0, newestMs: null };
  const { client } = context.signedIn();
  await saveReadMarks(client, new Map([[markOf(client), mark]]));
  return true;
}

/**
 * Activates a card if it is due. On failure the card stays unsealed, which the pages show, and the next check
 * retries.
 */
export async function tryActivateCard({ client, options }: Caller, patient: Uint8Array) {
  return await client.cards.activate(patient, options).catch((error: unknown) => {
    if (!(error instanceof ClientError) || error.code === 'aborted') throw error;
    return client.cards.status(patient, options);
  });
}

async function unseenNotices(
  context: WorkerContext,
  { isFresh }: { isFresh: boolean },
): Promise<HomeTeamNotice[]> {
  const caller = callerOf(context);
  const noticed = (await careIndex(context)).patients.filter(({ facts }) => facts.hasHomeNotice);
  const lifetimeMs = (found: HomeTeamNotice[]): number =>
    isFresh ? 0 : found.some(({ kind }) => kind === 'card') ? CARD_CHECK_MS : RECOUNT_MS;
  const mark = noticed.map(({ id, facts }) => `${id}/${facts.revision}`).join();
  const patients = noticed.map(({ id }) => fromHex(id));
  const notices = await reuse(caller.client, { name: 'home notices', mark, lifetimeMs }, () =>
    scanAndActivate(caller, patients),
  );
  const seenHeight = (await loadReadMarks(caller.client)).get(markOf(caller.client))?.height ?? 0;
  return notices.filter((one) => one.kind === 'card' || one.height > seenHeight);
}

async function scanAndActivate(caller: Caller, patients: readonly Uint8Array[]): Promise<HomeTeamNotice[]> {
  if (patients.length === 0) return [];
  const notices: HomeTeamNotice[] = [];
  for (const one of await caller.client.cards.notices({ ...caller.options, patients })) {
    const isDue = one.kind === 'card' && one.state === 'unsealed';
    const status = isDue ? await tryActivateCard(caller, one.patient) : undefined;
    if (status?.state !== 'active' && status?.state !== 'none') notices.push({ ...one, ...status });
  }
  return notices;
}
