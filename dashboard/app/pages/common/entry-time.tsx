import { Literal, Time } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';

/** When an entry happened, by its own FHIR date; without one, when it was stored. A day has no time zone. */
export function EntryTime({ date = '', storedMs }: { date?: string | undefined; storedMs: number }) {
  if (date !== '' && !date.includes('T')) return <Literal>{formatPhrase({ date })}</Literal>;
  return <Time atMs={Date.parse(date) || storedMs} />;
}
