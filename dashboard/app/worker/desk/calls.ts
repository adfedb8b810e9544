import { toHex } from '#crypto';
import { parseHexId } from '../directory.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import { admitArrival, listArrivals } from './arrivals.ts';
import { listKeptEnrolments } from './kept-enrolments.ts';
import { deskFeatures, listAwaitedConsents } from './consents.ts';
import { listHomeNotices, markHomeNoticesSeen } from './home-notices.ts';
import { enrol, findDuplicates, forgetEnrolment, listHomeTeams } from './enrolment.ts';
import { changeDetails, confirmSurname, getDetailsStatus } from './details.ts';
import { getPatientDetails } from './patient-details.ts';
import {
  compareRecords,
  disconnectDevices,
  getRegistration,
  issueCard,
  setChartName,
} from './registration.ts';
import { getMerge, runMerge } from './merge.ts';

interface PatientInput {
  patient: string;
}

interface ClosureInput extends PatientInput {
  reason: 'death' | 'duplicate' | null;
  survivor?: string;
  /** Disconnects her devices first, without waiting for the administrator. */
  disconnects?: boolean;
}

/** Enrolment, cards, claims and closed records. */
export const deskCalls = {
  'desk.getFeatures': (context: WorkerContext) => deskFeatures(callerOf(context)),
  'desk.listArrivals': listArrivals,
  'desk.admitArrival': admitArrival,
  'desk.listHomeTeams': listHomeTeams,
  'desk.findDuplicates': findDuplicates,
  'desk.enrol': enrol,
  'desk.listKeptEnrolments': listKeptEnrolments,
  'desk.forgetEnrolment': forgetEnrolment,
  'desk.getCardHolder': async ({ signedIn, signal }: WorkerContext, { card }: { card: string }) =>
    toHex(await signedIn().client.cards.patientOf(card, { signal })),
  'desk.getPatientDetails': getPatientDetails,
  'desk.getDetailsStatus': getDetailsStatus,
  'desk.changeDetails': changeDetails,
  'desk.confirmSurname': confirmSurname,
  'desk.getRegistration': getRegistration,
  'desk.issueCard': issueCard,
  'desk.blockCard': transaction(({ client, options }, { patient }: PatientInput) =>
    client.cards.block(parseHexId(patient), options),
  ),
  'desk.wakeDormantTeam': async (context: WorkerContext, { patient }: PatientInput) => {
    const { client, options } = callerOf(context);
    return (await client.cards.wake(parseHexId(patient), options)).isDormant;
  },
  'desk.listHomeNotices': listHomeNotices,
  'desk.markHomeNoticesSeen': markHomeNoticesSeen,
  'desk.endEmergency': transaction(({ client, options }, { emergency }: { emergency: string }) =>
    client.emergencies.end(parseHexId(emergency), options),
  ),
  'desk.barTeam': transaction(({ client, options }, { patient, team }: PatientInput & { team: string }) =>
    client.carePeriods.bar(parseHexId(patient), parseHexId(team), options),
  ),
  'desk.setEmergency': transaction(
    ({ client, options }, { patient, isOn }: PatientInput & { isOn: boolean }) =>
      client.emergencies[isOn ? 'allow' : 'unshare'](parseHexId(patient), options),
  ),
  'desk.setChartName': setChartName,
  'desk.compareRecords': compareRecords,
  /** A null reason reopens the record. */
  'desk.closeRecord': transaction(
    async (caller, { patient, reason, survivor, disconnects }: ClosureInput) => {
      if (disconnects) await disconnectDevices(caller, parseHexId(patient));
      return await caller.client.cards.close(
        parseHexId(patient),
        reason && { reason, survivor: survivor ? parseHexId(survivor) : null },
        caller.options,
      );
    },
  ),
  'desk.disconnectDevices': transaction((caller, { patient }: PatientInput) =>
    disconnectDevices(caller, parseHexId(patient)),
  ),
  'desk.getMerge': getMerge,
  'desk.copyDuplicate': runMerge,
  'desk.listAwaitedConsents': listAwaitedConsents,
  /** `key` is the signing key of the recovery, or the id of the guardian, that the user was shown. */
  'desk.consent': transaction(
    ({ client, options }, { patient, key, ...card }: PatientInput & { key: string; card?: string }) =>
      client.cards.consent({ patient: parseHexId(patient), subject: parseHexId(key), ...card }, options),
  ),
};
