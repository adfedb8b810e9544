import { MINUTE_MS } from '#base';
import { HEART_RATE, measure, OXYGEN_SATURATION, type VitalSign } from '#client/clinical';
import { resourceRecord } from '#client/sdk';
import { toHex } from '#crypto';
import { fastPulseRecords } from './clinic-wearables.ts';
import type { ScenarioContext } from './play-clinic.ts';

const [PATIENT, DOCTOR] = ['ove-lindqvist', 'alice-berg'];

/** Gives one patient alert e-mails, custom limits, one acknowledged alert and one open alert. */
export async function playAlerts({ cast, plan, signal }: ScenarioContext): Promise<void> {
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
  for (const watch of plan.wearables.filter(({ hasFastPulse }) => hasFastPulse)) {
    await cast.waitForHeight(watch.device, (await doctor.head({ signal })).height, signal);
    const records = fastPulseRecords(watch, { ...plan, patient, writer: cast.id(watch.device) });
    await cast.client(watch.device).records.upload({ patient, records }, { signal });
  }
}
