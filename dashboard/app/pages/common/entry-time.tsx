import { whenOf } from '#base';
import { DateOrTime } from '../../design/index.ts';

/** When an entry happened, by its own FHIR date; without a valid one, when it was stored. */
export function EntryTime({ date = '', storedMs }: { date?: string | undefined; storedMs: number }) {
  const timeMs = Date.parse(date);
  return <DateOrTime when={Number.isNaN(timeMs) ? storedMs : whenOf(date, timeMs)} />;
}
