import { toHex } from '#crypto';
import { parseHexId } from '../directory.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import { admitArrival, listArrivals } from './arrivals.ts';
import { deskFeatures, listAwaitedConsents } from './consents.ts';
import { listHomeNotices, markHomeNoticesSeen } from './home-notices.ts';
import { enrol, findDuplicates, forgetEnrolment, listHomeTeams, listKeptEnrolments } from './enrolment.ts';
import { getPatientDetails } from './patient-details.ts';
import { compareRecords, getRegistration, issueCard, setChartName } from './registration.ts';

interface PatientInput {
  patient: string;
}

/** Enrolment, cards, claims and closed records. */
export const deskCalls = {
  'desk.features': (context: WorkerContext) => deskFeatures(callerOf(context)),
  'desk.arrivals': listArrivals,
  'desk.admit-arrival': admitArrival,
  'desk.teams': listHomeTeams,
  'desk.duplicates': findDuplicates,
  'desk.enrol': enrol,
  'desk.kept': listKeptEnrolments,
  'desk.forget': forgetEnrolment,
  'desk.card-holder': async ({ signedIn, signal }: WorkerContext, { card }: { card: string }) =>
    toHex(await signedIn().client.cards.patientOf(card, { signal })),
  'desk.patient-details': getPatientDetails,
  'desk.registration': getRegistration,
  'desk.issue-card': issueCard,
  'desk.block-card': transaction(({ client, options }, { patient }: PatientInput) =>
    client.cards.block(parseHexId(patient), options),
  ),
  'desk.wake': async (context: WorkerContext, { patient }: PatientInput) => {
    const { client, options } = callerOf(context);
    return (await client.cards.wake(parseHexId(patient), options)).isDormant;
  },
  'desk.home-notices': listHomeNotices,
  'desk.mark-seen': markHomeNoticesSeen,
  'desk.end-emergency': transaction(({ client, options }, { emergency }: { emergency: string }) =>
    client.emergencies.end(parseHexId(emergency), options),
  ),
  'desk.bar': transaction(({ client, options }, { patient, team }: PatientInput & { team: string }) =>
    client.carePeriods.bar(parseHexId(patient), parseHexId(team), options),
  ),
  'desk.set-emergency': transaction(
    ({ client, options }, { patient, isOn }: PatientInput & { isOn: boolean }) =>
      client.emergencies[isOn ? 'allow' : 'unshare'](parseHexId(patient), options),
  ),
  'desk.set-name': setChartName,
  'desk.compare': compareRecords,
  /** A null reason reopens the record. */
  'desk.close': transaction(
    (
      { client, options },
      {
        patient,
        reason,
        survivor,
      }: PatientInput & { reason: 'death' | 'duplicate' | null; survivor?: string },
    ) =>
      client.cards.close(
        parseHexId(patient),
        reason && { reason, survivor: survivor ? parseHexId(survivor) : null },
        options,
      ),
  ),
  'desk.copy': (context: WorkerContext, { patient }: PatientInput) => {
    const { client, options } = callerOf(context);
    return client.cards.copyDuplicate(parseHexId(patient), options);
  },
  'desk.awaited': listAwaitedConsents,
  /** `key` is the signing key of the recovery, or the id of the guardian, that the user was shown. */
  'desk.consent': transaction(
    ({ client, options }, { patient, key, ...card }: PatientInput & { key: string; card?: string }) =>
      client.cards.consent({ patient: parseHexId(patient), subject: parseHexId(key), ...card }, options),
  ),
};
