/** A medicine's line, wherever it is listed. The dose has a line of its own, because the name often has an amount too. */
import './medicine-line.css';
import type { ComponentChildren } from 'preact';
import type { MedicineLine } from '#client/clinical';
import { formatPhrase } from '../../i18n/format-phrase.ts';

interface MedicineProps {
  line: MedicineLine;
  isTaken: boolean;
}

/** Only a dose that is being taken is bold. Otherwise the name is, because it begins with the status. */
export function MedicineName({ line, isTaken, children }: MedicineProps & { children: ComponentChildren }) {
  return (
    <span class={isTaken && line.dose !== '' ? 'medicine-name' : 'medicine-name is-strong'}>{children}</span>
  );
}

/** The parts that follow the name. */
export function MedicineDose({ line, isTaken }: MedicineProps) {
  return (
    <>
      <span class={isTaken ? 'medicine-dose is-strong' : 'medicine-dose'}>{formatPhrase(line.dose)}</span>{' '}
      <span class="medicine-warning sentence">{formatPhrase(line.warning)}</span>{' '}
      <span class="medicine-details sentence">{formatPhrase(line.details)}</span>
    </>
  );
}
