/** Reading and setting a patient's own alert limits. */
import { defaultLimits, type PatientLimits } from '#client/clinical';
import { requireInCharge } from '../record/chart-access.ts';
import type { WorkerContext } from '../rpc/context.ts';

export interface LimitsView {
  /** The default limits for the patient's age. */
  defaults: PatientLimits;
  own: PatientLimits;
  /** Null while the defaults apply. */
  silenceHours: number | null;
  settling: readonly string[];
  birthDate: string | undefined;
  saturationScale: 1 | 2;
  /** The number of devices that have not received the limits. */
  unreached: number;
  /** Pass it to `setLimits` as `seenHeight`. */
  height: number;
}

export async function getLimits(context: WorkerContext, input: { patient: string }): Promise<LimitsView> {
  const { client, patient, options } = await requireInCharge(context, input.patient);
  // This call is read-only, so each state entry needs to be proven only once.
  const once = { ...options, known: new Map() };
  const {
    limits,
    birthDate,
    local,
    silenceHours,
    isSilenceChosen,
    settling = [],
    saturationScale = 1,
    unreached,
    height = 0,
  } = await client.alerts.limits(patient, once);
  const defaults = defaultLimits(birthDate, Date.now(), local);
  return {
    defaults,
    own: limits,
    silenceHours: isSilenceChosen ? silenceHours : null,
    settling,
    saturationScale,
    birthDate,
    unreached: unreached.length,
    height,
  };
}

export async function setLimits(
  context: WorkerContext,
  input: {
    patient: string;
    limits: PatientLimits;
    silenceHours: number | null;
    saturationScale?: 1 | 2;
    settling?: string[];
    seenHeight?: number;
  },
): Promise<{ height: number }> {
  const { client, patient, options } = await requireInCharge(context, input.patient);
  const { height } = await client.alerts.setLimits(patient, input, options);
  return { height };
}
