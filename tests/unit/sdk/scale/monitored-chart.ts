/** Builds the chart of a patient who wears a glucose sensor, and perhaps a watch. Each leaves an anchor a day. */
import { DAY_MS, HOUR_MS } from '#base';
import { GLUCOSE, HEART_RATE, monthAt, monthsBetween } from '#client/clinical';
import type { UploadRecord } from '#client/sdk';
import { wait } from '../support/region.ts';
import { Sensor } from '../support/sensor.ts';
import { useNetworkDate } from './network-date.ts';
import { ALLERGEN, clientOf, openInstitutions, type RealisticWorld } from './realistic-world.ts';

/** After a year the sensor's lane is long, and the watch's is not. */
const DEVICES = [
  { name: 'sensor', code: GLUCOSE.code, values: [5.5, 6, 7], recordsADay: 6 },
  { name: 'watch', code: HEART_RATE.code, values: [68, 74, 81], recordsADay: 5 },
];
/** Only the records of the last days have contents, which saves building time. A job that opens an older one fails. */
const STORED_DAYS = 80;

export async function buildMonitoredChart(size: { days: number; devices: number }): Promise<RealisticWorld> {
  const { network, ward, register } = await openInstitutions({});
  using _ = useNetworkDate(network);
  const [owner, gp] = [await register(0), clientOf(network, 'gp')];
  const patient = owner.keys.id;
  await owner.createResource({ resourceType: 'AllergyIntolerance', code: { text: ALLERGEN } });
  await owner.emergencies.allow(patient);
  const months = monthsBetween(monthAt(Date.now()), monthAt(Date.now() + (size.days + 90) * DAY_MS));
  const devices = DEVICES.slice(0, size.devices).map((one) => ({
    ...one,
    sensor: new Sensor(network, owner, one.name),
  }));
  for (const { sensor } of devices) await sensor.enrol(months);
  for (let day = 0; day < size.days; day += 1) {
    network.timeMs += DAY_MS;
    for (const { sensor, code, values, recordsADay: length } of devices) {
      const recordAt = (i: number) =>
        sensor.segment(code, Date.now() - ((length - 1 - i) * DAY_MS) / length, values);
      if (size.days - day <= STORED_DAYS)
        await sensor.write(Array.from({ length }, (_one, i) => recordAt(i)));
      else await sensor.anchorOnly(Array.from<UploadRecord>({ length }).fill(recordAt(0)));
    }
    network.requests.length = 0;
  }
  wait(network, HOUR_MS);
  await gp.chart({ patient }).updateCheckpoint();
  return { network, ward, patients: [patient] };
}
