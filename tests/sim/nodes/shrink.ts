import type { Failure } from './outcome.ts';
import { Player } from './player.ts';
import type { Schedule } from './schedule.ts';

export interface FailingSchedule {
  readonly schedule: Schedule;
  readonly failure: Failure;
}

/** Drops each fault in turn, and keeps a shorter schedule if the same property fails, also in a fresh process. */
export async function shrink(original: FailingSchedule): Promise<FailingSchedule> {
  let { schedule } = original;
  const { property } = original.failure;
  await using player = new Player();
  const attempt = async (shorter: Schedule): Promise<void> => {
    if ((await player.play(shorter)).failure?.property === property) schedule = shorter;
  };
  if (schedule.commandCuts?.some(Boolean)) await attempt({ ...schedule, commandCuts: [] });
  for (const fault of schedule.faults.toReversed())
    await attempt({ ...schedule, faults: schedule.faults.filter((one) => one !== fault) });
  if (schedule === original.schedule) return original;
  const { failure } = await Player.playAlone(schedule);
  return failure?.property === property ? { schedule, failure } : original;
}
