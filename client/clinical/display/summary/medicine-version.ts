/** The chart's medicine line for one version of an entry, as the timeline and the lists of changes show it. */
import type { RecordContext } from '../../meaning/record-context.ts';
import { isDoNotPerform } from '../../meaning/status.ts';
import type { Resource } from '../../resource.ts';
import { joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { displayResource } from '../display-resource.ts';
import { entryHeadPhrase, type MedicineLine } from './entry.ts';
import { buildMedicationList } from './medication-list.ts';

export interface MedicineVersion extends MedicineLine {
  readonly head: Phrase;
  /** Whether this version says that the patient takes the dose today. */
  readonly isTaken: boolean;
}

/** Undefined for other resources, and for a medicine that the chart would not list. */
export function medicineVersionOf(resource: Resource, context: RecordContext): MedicineVersion | undefined {
  if (!['MedicationStatement', 'MedicationRequest'].includes(resource.resourceType)) return undefined;
  if (isDoNotPerform(resource)) return undefined;
  const display = displayResource(resource, context);
  if (['void', 'excluded'].includes(display.standing) || display.about !== null || !display.isSafe)
    return undefined;
  const [item] = buildMedicationList([{ resource, display }], context, () => '').items;
  if (item?.medicine === undefined) return undefined;
  // The chart says this in a heading, which a single line lacks.
  const heading = item.section === 'drugs-planned' ? keyedPhrase(`section.${item.section}`) : '';
  return {
    ...item.medicine,
    warning: joinPhrases([heading, item.medicine.warning], '; '),
    head: entryHeadPhrase(item.display),
    isTaken: item.section === 'drugs',
  };
}
