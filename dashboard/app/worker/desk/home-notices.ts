/** What a doctor is told about her teams' patients who have no account. Looking for it also activates approved cards. */
import { toHex } from '#crypto';
import { ClientError, mapConcurrently, type HomeTeamNotice } from '#client/sdk';
import { loadReadMarks, saveReadMarks } from '../browser-store/read-marks.ts';
import { mapPerTerm } from '../cache/per-client.ts';
import { lookUpPeople, ownPerson } from '../directory.ts';
import { tryOpenEmergencyReason } from '../emergencies.ts';
import { listChartAccess } from '../record/chart-access.ts';
import { tryLoadPatientIdentity, UNNAMED_PATIENT } from '../record/patient-identity.ts';
import { callerOf, type Caller, type WorkerContext } from '../rpc/context.ts';
import { lookUpTeams } from '../team/teams.ts';

const READ_MARK = 'home team';
/** A scan reads entries of all the teams' patients, so the count after each block reuses it for this long. */
const SCAN_LIFETIME_MS = 60_000;
/** Each name needs the patient's keys. */
const NAMES_MAX = 50;

const scans = mapPerTerm<{ notices: HomeTeamNotice[]; atMs: number; pendingCards: string }, 'last'>();

export async function countHomeNotices(context: WorkerContext): Promise<number> {
  return (await unseenNotices(callerOf(context), { isFresh: false })).length;
}

export async function listHomeNotices(context: WorkerContext) {
  const { client, options } = callerOf(context);
  const notices = await unseenNotices({ client, options }, { isFresh: true });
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
  await saveReadMarks(context.signedIn().client, new Map([[READ_MARK, mark]]));
  return true;
}

/** Activates a card if it is due. A failure leaves it unsealed, which the pages show, and the next look tries again. */
export async function tryActivateCard({ client, options }: Caller, patient: Uint8Array) {
  return await client.cards.activate(patient, options).catch((error: unknown) => {
    if (!(error instanceof ClientError) || error.code === 'aborted') throw error;
    return client.cards.status(patient, options);
  });
}

async function unseenNotices(caller: Caller, { isFresh }: { isFresh: boolean }): Promise<HomeTeamNotice[]> {
  const { client, options } = caller;
  const acts = await client.teams.pending((await ownPerson(client, options)).home, options);
  // The patient may be waiting at the desk, so a card that stops being pending is looked for at once.
  const pendingCards = acts.flatMap(({ kind, id }) => (kind === 'card.set' ? toHex(id) : [])).join();
  let last = scans(client).get('last');
  if (isFresh || last?.pendingCards !== pendingCards || Date.now() >= last.atMs + SCAN_LIFETIME_MS) {
    last = { notices: await scanAndActivate(caller), atMs: Date.now(), pendingCards };
    scans(client).set('last', last);
  }
  const seenHeight = (await loadReadMarks(client)).get(READ_MARK)?.height ?? 0;
  return last.notices.filter((one) => one.kind === 'card' || one.height > seenHeight);
}

async function scanAndActivate(caller: Caller): Promise<HomeTeamNotice[]> {
  const notices: HomeTeamNotice[] = [];
  for (const one of await caller.client.cards.notices(caller.options)) {
    const isDue = one.kind === 'card' && one.state === 'unsealed';
    const status = isDue ? await tryActivateCard(caller, one.patient) : undefined;
    if (status?.state !== 'active' && status?.state !== 'none') notices.push({ ...one, ...status });
  }
  return notices;
}
