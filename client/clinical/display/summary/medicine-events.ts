/** The days on which a medicine started, changed or stopped, as its entry states them. */
import { CHANGE_URL, changeOf } from '../../identity/clinical-change.ts';
import { mayBeOtherPatient } from '../../identity/undone-merge.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { isDoNotPerform } from '../../meaning/status.ts';
import { objectsOf, textOf, type JsonObject, type Resource } from '../../resource.ts';
import type { Phrase } from '../../wording/phrase.ts';
import { displayResource } from '../display-resource.ts';
import { statusChangeDate } from '../resources/rule.ts';
import { DAY_LENGTH } from './entry.ts';
import { medicationEntry, statedPeriod } from './medication-state.ts';

/** @internal */
export interface MedicineEvent {
  /**
   * A prescription says only when it was issued, and one that has `ended` may have been renewed. A statement with a
   * single date is `listed`, because its use may have begun long before.
   */
  readonly kind: 'started' | 'prescribed' | 'listed' | 'changed' | 'paused' | 'stopped' | 'ended';
  /** A FHIR date or dateTime, with at least a day. */
  readonly date: string;
  readonly name: Phrase;
  /** The dose from then on; '' if it is not known. */
  readonly dose: Phrase;
}

/**
 * Whether an entry has had a change of dose or a stop, even one that an edit has overwritten since.
 * @internal
 */
export const wasChanged = ({ extension }: JsonObject): boolean =>
  objectsOf(extension).some(({ url }) => url === CHANGE_URL);

/**
 * The events in one version of an entry, which holds only its last change. There are none for a medicine that was never
 * taken, or for a correction that no clinician has accepted.
 * @internal
 */
export function medicineEvents(resource: Resource, context: RecordContext): MedicineEvent[] {
  if (!['MedicationStatement', 'MedicationRequest'].includes(resource.resourceType)) return [];
  if (isDoNotPerform(resource) || mayBeOtherPatient(resource) || context.correctedEntry(resource)) return [];
  const display = displayResource(resource, context);
  if (
    ['void', 'excluded', 'not-done'].includes(display.standing) ||
    display.about !== null ||
    !display.isSafe
  )
    return [];
  const { state, endedOn } = medicationEntry({ resource, display }, context);
  if (!['taken', 'paused', 'stopped', 'over'].includes(state)) return [];
  const change = changeOf(resource);
  const { effectiveDateTime, ...undated } = resource;
  const { start } = statedPeriod(undated);
  // A stop that was just entered may be ahead of this reader's clock.
  const ended = change?.action === 'stop' ? change.date : endedOn;
  const firstDose = wasChanged(resource) ? '' : display.value;
  const events: [MedicineEvent['kind'], string | undefined, Phrase][] = [
    ['started', start, firstDose],
    ['prescribed', start ? undefined : textOf(resource['authoredOn']), firstDose],
    ['listed', start ? undefined : textOf(effectiveDateTime), firstDose],
    ['changed', change?.action === 'dose' ? change.date : undefined, change?.dose ?? ''],
    ['paused', state === 'paused' ? statusChangeDate(resource) : undefined, ''],
    [state === 'over' ? 'ended' : 'stopped', state === 'over' || state === 'stopped' ? ended : undefined, ''],
  ];
  return events.flatMap(([kind, date = '', dose]) =>
    date.length < DAY_LENGTH ? [] : { kind, date, name: display.statement, dose },
  );
}
