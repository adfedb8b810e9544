/** The categories that the key information draws on. The share form and the colleague's chart both follow this table. */
import type { Category } from '../category.ts';
import type { KeyInformationSectionId, MedicationSectionId } from './sections.ts';

/** The sections that have entries of their own. `drugs` stands for the whole medication list. */
type FiledSection = Exclude<KeyInformationSectionId, MedicationSectionId | 'other'> | 'drugs';

/** The category under which each section's entries are usually filed. A source may file a pregnancy elsewhere. */
const CATEGORY_OF_SECTION: Readonly<Record<FiledSection, Category>> = {
  directives: 'condition',
  allergies: 'allergy',
  alerts: 'condition',
  conditions: 'condition',
  drugs: 'medication',
  devices: 'device',
  pregnancy: 'social-history',
  'blood-group': 'laboratory',
  procedures: 'procedure',
  immunizations: 'immunization',
  family: 'condition',
  contacts: 'demographics',
};

/** Whether the key information draws on a category. Any section can quote a document. */
export const isKeyCategory = (name: string): boolean =>
  name === 'document' || Object.values<string>(CATEGORY_OF_SECTION).includes(name);

/** The sections that a share of these categories leaves out, whether or not they have entries. */
export const unsharedSections = (categories: readonly string[]): KeyInformationSectionId[] =>
  (Object.keys(CATEGORY_OF_SECTION) as FiledSection[]).filter(
    (section) => !categories.includes(CATEGORY_OF_SECTION[section]),
  );
