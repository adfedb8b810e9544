import type { ChartAccess } from '../record/chart-access.ts';

/** The number of devices that will soon be unable to write, or already are. */
export async function countEndingDevices(chart: ChartAccess): Promise<number> {
  const all = await chart.client.care.devices(chart.patient, chart.options);
  const active = all.flatMap(({ id, status }) => (status === 'active' ? [id] : []));
  return active.length === 0 ? 0 : await (await import('./devices.ts')).countEnding(chart, active);
}
