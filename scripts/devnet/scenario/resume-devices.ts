/** Lets the clinic's devices catch up after a restart, so that their values are not marked as old. */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS, HOUR_MS } from '#base';
import type { CliIo } from '#cli';
import type { DevnetPlan } from '../plan.ts';
import { DEVICES_SENT_FILE, sampleCardFile } from '../prepare.ts';
import { ScenarioCast } from './cast.ts';
import { planClinic } from './clinic-plan.ts';
import { deviceRecords } from './clinic-wearables.ts';

/** A clinic that is restarted sooner keeps its latest values, which the tutorial describes. */
const PAUSE_MS_MIN = HOUR_MS;
/** A longer pause leaves a gap, so that the start stays quick. */
const DAYS_MAX = 7;

export async function resumeDevices(init: {
  dataDir: string;
  plan: DevnetPlan;
  io: Pick<CliIo, 'out' | 'signal'>;
  nowMs: number;
}): Promise<void> {
  const { dataDir, io, nowMs } = init;
  const file = join(dataDir, DEVICES_SENT_FILE);
  // The card is written just after the first readings.
  const card = statSync(sampleCardFile(dataDir), { throwIfNoEntry: false });
  const sinceMs = existsSync(file) ? Date.parse(readFileSync(file, 'utf8').trim()) : card?.mtimeMs;
  if (sinceMs === undefined || !(nowMs - sinceMs >= PAUSE_MS_MIN)) return;
  // Noted first, because a gap is better than readings that are stored twice.
  writeFileSync(file, `${new Date(nowMs).toISOString()}\n`);
  const plan = planClinic(init.plan, nowMs);
  const cast = new ScenarioCast(dataDir, init.plan);
  const days = Math.min(DAYS_MAX, Math.ceil((nowMs - sinceMs) / DAY_MS) + 1);
  const sending = plan.wearables.filter(({ silentDays }) => silentDays === undefined);
  const outcomes = await Promise.allSettled(
    sending.map(async (planned) => {
      const home = plan.people.find(({ account }) => account === planned.patient)?.home ?? '';
      const patient = (await cast.begin(planned.patient, home)).keys.id;
      const device = await cast.begin(planned.device, home);
      const source = { ...plan, sinceMs, patient, writer: device.keys.id };
      const records = deviceRecords(planned, source, days);
      if (records.length > 0)
        await device.client().records.upload({ patient, records }, { signal: io.signal });
    }),
  );
  io.signal.throwIfAborted();
  // Somebody who tries the clinic may have disconnected a device, and their months run out.
  const failed = outcomes.filter(({ status }) => status === 'rejected').length;
  if (failed > 0)
    io.out(`${failed} of the sample devices could not send new readings; --fresh starts them again\n`);
}
