import { MINUTE_MS } from '#base';
import { HEART_RATE, measure, OXYGEN_SATURATION, type VitalSign } from '#client/clinical';
import { resourceRecord } from '#client/sdk';
import { toHex } from '#crypto';
import { pulseRun } from './clinic-wearables.ts';
import type { ScenarioContext } from './play-clinic.ts';

const [PATIENT, DOCTOR] = ['ove-lindqvist', 'alice-berg'];
const WATCH = `${PATIENT}-wearable`;
/** The last two hours, in which his atrial fibrillation speeds up. Only the last pulse is beyond his limit. */
const PULSES = [
  72, 75, 71, 74, 78, 73, 70, 76, 74, 79, 75, 72, 77, 74, 80, 76, 83, 91, 88, 102, 97, 112, 118, 148,
];

/** Gives one patient alert e-mails, custom limits, one acknowledged alert and one open alert. */
export async function playAlerts({ cast, plan, report, signal }: ScenarioContext): Promise<void> {
  const patient = cast.id(PATIENT);
  const [own, doctor] = [cast.client(PATIENT), cast.client(DOCTOR)];
  const write = async (sign: VitalSign, value: number, minutesAgo: number) => {
    const effective = new Date(Date.now() - minutesAgo * MINUTE_MS).toISOString();
    const reading = measure(sign, { value }, { subject: `Patient/${toHex(patient)}`, effective });
    return await own.records.upload({ patient, records: [resourceRecord(reading)] }, { signal });
  };
  // Ofcom reserves this range of numbers for fiction.
  await doctor.emergencies.setPhone('+44 20 7946 0123', { signal });
  await own.alerts.setNotices(patient, true, { signal });
  const limits = { [HEART_RATE.code]: { low: 45, high: 120 } };
  await cast.waitForHeight(
    PATIENT,
    (await doctor.alerts.setLimits(patient, { limits }, { signal })).height,
    signal,
  );
  for (const { recordId, height } of await write(OXYGEN_SATURATION, 90, 300)) {
    await cast.waitForHeight(DOCTOR, height, signal);
    await doctor.alerts.acknowledge(patient, [recordId], { signal });
  }
  await cast.waitForHeight(WATCH, (await doctor.head({ signal })).height, signal);
  const run = {
    seed: plan.seed,
    device: WATCH,
    patient,
    writer: cast.id(WATCH),
    endMs: Date.now() - 4 * MINUTE_MS,
  };
  await cast.client(WATCH).records.upload({ patient, records: pulseRun(PULSES, run) }, { signal });
  report('one urgent value is waiting for a doctor, and one has been acknowledged');
}
