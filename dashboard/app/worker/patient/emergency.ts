import { localStartMs } from '#base';
import { equalBytes, toHex } from '#crypto';
import { isReplaced, SUMMARY_KEYWORD, writeOwnerOnce } from '#client/sdk';
import { verdictOf, type EmergencyVerdict } from '#consensus/ledger';
import { fetchedScript, lazyCall } from '../rpc/lazy-call.ts';
import { currentInstitutions } from '../institutions.ts';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import type { SummaryView } from '../record/patient-summary.ts';
import { chartOf } from '../record/chart-access.ts';
import { findHits, openHits } from '../record/find-and-open.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import { readEmergencySetting, type EmergencySetting } from '../emergency-setting.ts';

const tryOpenEmergencyReason = lazyCall(
  () => import('../emergencies.ts'),
  (module) => module.tryOpenEmergencyReason,
);

export interface EmergencyView {
  setting: EmergencySetting;
  /** Whether the summary may be missing an entry. */
  isBehind: boolean;
  institutions: number;
  accesses: {
    id: string;
    doctor: string;
    doctorName: string;
    reason: string;
    /** The doctor's reason; null if it cannot be decrypted. */
    text: string | null;
    phase: string;
    timeMs: number;
    expiresAtMs: number | null;
    /** A single negative review decides the verdict. */
    verdict: string;
    /** Whether the access has ended and the patient has not reviewed it yet. */
    mayReview: boolean;
  }[];
}

/** The emergency summary; null if there is none. Finding it may require reading the whole log. */
export async function getEmergencySummary(
  context: WorkerContext,
  whose?: WriteTarget,
): Promise<SummaryView | null> {
  const chart = await requireWriteAccess(context, whose?.patient);
  const { hits } = await findHits(chart, {
    categories: ['emergency'],
    months: ['all'],
    keywords: [SUMMARY_KEYWORD],
  });
  const current = hits.filter((hit) => !isReplaced(hit));
  const [records, { patientSummaryView }] = await Promise.all([
    openHits(chart, current),
    fetchedScript(import('../record/patient-summary.ts')),
  ]);
  // Two people may each have created a summary independently.
  const views = records.flatMap((record) => patientSummaryView(record) ?? []);
  return views.toSorted((a, b) => localStartMs(b.asOf ?? 0) - localStartMs(a.asOf ?? 0))[0] ?? null;
}

export async function getEmergencySettings(
  context: WorkerContext,
  whose?: WriteTarget,
): Promise<EmergencyView> {
  const { client, patient, options } = await requireWriteAccess(context, whose?.patient);
  const [status, setting, ids] = await Promise.all([
    client.emergencies.summaryStatus(patient, options),
    readEmergencySetting(client, patient, options),
    client.emergencies.of(patient, options),
  ]);
  const found = (await Promise.all(ids.map((id) => client.emergencies.find(id, options)))).flatMap(
    (one) => one ?? [],
  );
  const texts = await Promise.all(
    found.map(async ({ id }) => (await tryOpenEmergencyReason(client, id, options))?.text ?? null),
  );
  const doctors = found.map(({ doctor }) => doctor);
  const who = await lookUpPeople(client, doctors, options);
  return {
    setting,
    isBehind: status === 'behind',
    institutions: currentInstitutions(client).length,
    accesses: found
      .map((one, i) => ({
        id: toHex(one.id),
        doctor: toHex(one.doctor),
        doctorName: who(one.doctor).name,
        reason: one.reason,
        text: texts[i] ?? null,
        phase: one.phase,
        timeMs: one.timeMs,
        expiresAtMs: one.expiresAtMs,
        verdict: verdictOf(one.reviews) ?? '',
        mayReview: one.phase === 'over' && !one.reviews.some(({ by }) => equalBytes(by, client.keys.id)),
      }))
      .toReversed(),
  };
}

/** Turns emergency access on: under the network key, or with a deposit where the network has none. */
export async function enableEmergencyAccess(
  context: WorkerContext,
  whose?: WriteTarget,
): Promise<{ height: number }> {
  const { client, patient, options } = await requireWriteAccess(context, whose?.patient);
  if (equalBytes(patient, client.keys.id)) await writeOwnerOnce(client, patient, options);
  const { canBeLive } = await readEmergencySetting(client, patient, options);
  const { height } = await (canBeLive
    ? client.emergencies.allow(patient, options)
    : client.emergencies.optIn({ patient }, options));
  return { height };
}

export async function disableEmergencyAccess(
  context: WorkerContext,
  whose?: WriteTarget,
): Promise<{ height: number }> {
  const { client, patient, options } = await requireWriteAccess(context, whose?.patient);
  const { height } = await client.emergencies.unshare(patient, options);
  return { height };
}

/** The patient's review of an ended access. It is recorded in addition to the institutions' reviews. */
export const reviewEmergency = transaction(
  ({ client, options }, input: { id: string; verdict: EmergencyVerdict }) =>
    client.emergencies.review(parseHexId(input.id), input.verdict, options),
);

export async function endEmergencyAsPatient(
  context: WorkerContext,
  { id, patient }: WriteTarget & { id: string },
): Promise<{ height: number }> {
  const chart = await requireWriteAccess(context, patient);
  const { height } = await chart.client.emergencies.end(parseHexId(id), chart.options);
  void chartOf(chart).keepUp();
  return { height };
}
