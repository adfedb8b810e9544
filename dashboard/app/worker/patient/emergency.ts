import { equalBytes, toHex } from '#crypto';
import { SUMMARY_KEYWORD, writeOwnerOnce } from '#client/sdk';
import { verdictOf, type EmergencyVerdict } from '#consensus/ledger';
import { tryOpenEmergencyReason } from '../emergencies.ts';
import { currentInstitutions } from '../institutions.ts';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import { patientSummaryView, type SummaryView } from '../record/patient-summary.ts';
import { findHits, openHits } from '../record/find-and-open.ts';
import { refreshSummaryInBackground } from '../record/refresh-summary.ts';
import { ownChartAccess } from '../record/chart-access.ts';

export interface EmergencyView {
  /** Null when the patient never opted in. */
  deposit: { threshold: number; height: number; timeMs: number; isTakenBack: boolean } | null;
  /** The summary may lack something that was entered. */
  isBehind: boolean;
  institutions: number;
  threshold: number;
  accesses: {
    id: string;
    doctorName: string;
    reason: string;
    /** What the doctor wrote; null when it does not open. */
    text: string | null;
    phase: string;
    timeMs: number;
    expiresAtMs: number | null;
    /** One review against it counts. */
    verdict: string;
    /** It is over, and she has not said yet what she thinks of it. */
    mayReview: boolean;
  }[];
}

/** What a stranger would read; null when none was written. It may take all that was ever written to find it. */
export async function getEmergencySummary(context: WorkerContext): Promise<SummaryView | null> {
  const chart = ownChartAccess(context);
  const { hits } = await findHits(chart, {
    categories: ['emergency'],
    months: ['all'],
    keywords: [SUMMARY_KEYWORD],
  });
  const records = await openHits(
    chart,
    hits.filter(({ amendedBy }) => amendedBy === null),
  );
  // Two people may each have written a first one.
  const views = records.flatMap((record) => patientSummaryView(record) ?? []);
  return views.toSorted((a, b) => (b.asOfMs ?? 0) - (a.asOfMs ?? 0))[0] ?? null;
}

export async function getEmergencySettings(context: WorkerContext): Promise<EmergencyView> {
  const { client, patient, options } = ownChartAccess(context);
  const [status, deposit, ids] = await Promise.all([
    client.emergencies.summaryStatus(patient, options),
    client.emergencies.deposit(patient, options),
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
    deposit:
      deposit === undefined
        ? null
        : {
            threshold: deposit.threshold,
            height: deposit.height,
            timeMs: deposit.timeMs,
            isTakenBack: deposit.endedHeight !== null,
          },
    isBehind: status === 'behind',
    institutions: currentInstitutions(client).length,
    threshold: Math.max(2, client.genesis.parameters.grantThresholdMin),
    accesses: found
      .map((one, i) => ({
        id: toHex(one.id),
        doctorName: who(one.doctor).name,
        reason: one.reason,
        text: texts[i] ?? null,
        phase: one.phase,
        timeMs: one.timeMs,
        expiresAtMs: one.expiresAtMs,
        verdict: verdictOf(one.reviews) ?? '',
        mayReview: one.phase === 'over' && !one.reviews.some(({ by }) => equalBytes(by, patient)),
      }))
      .toReversed(),
  };
}

/**
 * Writes the emergency summary and deals the key of its category to all institutions: as many as the threshold says
 * open it together, fewer open nothing.
 */
export const enableEmergencyAccess = transaction(async ({ client, options }) => {
  await writeOwnerOnce(client, client.keys.id, options);
  return await client.emergencies.optIn({ patient: client.keys.id }, options);
});

export const disableEmergencyAccess = transaction(({ client, options }) =>
  client.emergencies.unshare(client.keys.id, options),
);

/** What the patient thinks of an access that is over; beside what institutions say, and instead of none of them. */
export const reviewEmergency = transaction(
  ({ client, options }, input: { id: string; verdict: EmergencyVerdict }) =>
    client.emergencies.review(parseHexId(input.id), input.verdict, options),
);

export const endEmergencyAsPatient = transaction(async ({ client, options }, { id }: { id: string }) => {
  const ended = await client.emergencies.end(parseHexId(id), options);
  refreshSummaryInBackground({ client, patient: client.keys.id, options });
  return ended;
});
