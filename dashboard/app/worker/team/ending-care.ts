/** The pages end a patient's last care only after showing what is left without an owner. */
import type { When } from '#base';
import { toHex } from '#crypto';
import {
  ClientError,
  errorFor,
  followState,
  isLastCarer,
  storedReferral,
  type CallOptions,
  type StoredReferral,
  type WorkItem,
} from '#client/sdk';
import type { AlertView } from '../alerts/alert-view.ts';
import { urgentView } from '../alerts/worklist.ts';
import { parseHexId } from '../directory.ts';
import { departure, type Caller } from '../rpc/context.ts';

export interface PeriodInput {
  patient: string;
  team: string;
}

export interface DischargeView {
  isLastCare: boolean;
  needsClinician: boolean;
  items: (Pick<WorkItem, 'id' | 'kind'> & { when: When; alert: AlertView | null })[];
  devices: number;
  complete: boolean;
  /** Identifies everything that this view shows. Pass it to `discharge`. */
  seen: string[];
  /** The referral that waits for this team's answer. A discharge returns it to its sender. */
  referral: StoredReferral | null;
  /** Changes with each admission or referral to the team, and is empty once its care has ended. Pass it to `discharge` too. */
  care: string;
}

/** A colleague's discharge can end the caller's access during the check. A second check then finds that the care has ended. */
export const getDischarge = (caller: Caller, period: PeriodInput): Promise<DischargeView> =>
  readDischarge(caller, period).catch((error: unknown) => {
    if (!(error instanceof ClientError) || error.code !== 'no-access') throw error;
    return readDischarge(caller, period);
  });

async function readDischarge(
  { client, options: { signal } }: Caller,
  { patient, team }: PeriodInput,
): Promise<DischargeView> {
  const once = { signal, known: new Map() };
  const [{ items, devices, ...check }, care] = await Promise.all([
    client.worklist.beforeDischarge(parseHexId(patient), parseHexId(team), once),
    readTeamCare(client, { patient, team }, once),
  ]);
  return {
    ...check,
    ...care,
    items: items.map((item) => ({
      id: item.id,
      kind: item.kind,
      when: item.date ?? item.timeMs,
      alert: item.kind === 'urgent-value' ? urgentView(item) : null,
    })),
    devices: devices.length,
    seen: [
      ...items.map(({ id }) => id),
      ...devices.map((id) => toHex(id)),
      ...(check.complete ? [] : ['incomplete']),
    ],
  };
}

async function readTeamCare(
  client: Caller['client'],
  { patient: id, team }: PeriodInput,
  once: CallOptions,
): Promise<Pick<DischargeView, 'referral' | 'care'>> {
  const patient = parseHexId(id);
  const [{ periods }, { scope }] = await Promise.all([
    client.carePeriods.of(patient, once),
    client.care.standing(patient, once),
  ]);
  const period = periods.find((one) => toHex(one.team) === team);
  const { referrals = [] } =
    scope === null ? {} : await client.referrals.list({ patient }, { ...once, reports: 'openings' });
  const waiting = referrals.find((one) => toHex(one.team) === team && one.status === 'waiting');
  return {
    referral: waiting ? storedReferral(waiting) : null,
    care: period ? [period.height, period.consentedAtMs, waiting?.requestHeight].join() : '',
  };
}

interface DischargeInput extends PeriodInput {
  seen?: string[];
  care?: string;
  /** False if the user was shown that somebody else goes on caring for the patient. */
  allowNoCarer?: boolean;
}

/** Checks again, so that a result, an admission or a referral that arrived while the dialog was open is not dropped unseen. */
export const discharge = departure(
  async (caller, { seen = [], care, allowNoCarer = true, ...period }: DischargeInput) => {
    const now = await getDischarge(caller, period);
    if (now.needsClinician) throw errorFor('clinician-discharges');
    // If a colleague has discharged her meanwhile, the ledger's refusal says so.
    const isRenewed = now.care !== '' && (care ?? now.care) !== now.care;
    if (isRenewed || !now.seen.every((id) => seen.includes(id))) throw errorFor('open-work');
    if (now.isLastCare && !allowNoCarer) throw errorFor('last-carer');
    return await caller.client.carePeriods.end(
      parseHexId(period.patient),
      parseHexId(period.team),
      caller.options,
    );
  },
);

export interface DoctorDeparture {
  patient: string;
  doctor: string;
  allowNoCarer?: boolean;
}

/** @throws ClientError `last-carer` until the user has confirmed that the patient is left without one */
export async function requireOtherCarer(
  { client, options }: Caller,
  { patient, doctor, allowNoCarer }: DoctorDeparture,
): Promise<void> {
  if (allowNoCarer === true) return;
  const isLast = await followState(
    client,
    (get, block) => isLastCarer(get, parseHexId(patient), parseHexId(doctor), block),
    options,
  );
  if (isLast) throw errorFor('last-carer');
}
