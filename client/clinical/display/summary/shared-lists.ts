/** The key information for somebody who reads a share, and cannot see what it leaves out. */
import type { RecordContext } from '../../meaning/record-context.ts';
import type { KeyInformationSectionId } from '../../meaning/sections.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { dayPhrase, type Entry } from './entry.ts';
import type { KeyInformationGroup } from './key-information.ts';

/** The category that shares each list. */
export const LIST_OF_SECTION: Partial<Record<KeyInformationSectionId, string>> = {
  allergies: 'allergy',
  drugs: 'medication',
  conditions: 'condition',
  directives: 'condition',
  alerts: 'condition',
};

export const dayOrUndated = (entry: Entry): Phrase =>
  isEmptyPhrase(dayPhrase(entry)) ? keyedPhrase('no-date') : dayPhrase(entry);

/** Whether something withheld may belong on a list, or on another section. A problem or a letter can name an allergy. */
export const mayBeWithheld = (
  list: string | undefined,
  { withheld = [] }: NonNullable<RecordContext['share']>,
): boolean =>
  withheld.some(
    (name) =>
      list === undefined || [list, 'document'].includes(name) || (list === 'allergy' && name === 'condition'),
  );

/** Replaces a "none" that an unshared entry may contradict, and warns about incomplete lists and about directives. */
export function asShared(
  group: KeyInformationGroup,
  share: NonNullable<RecordContext['share']>,
): KeyInformationGroup {
  const { section, items, quotes, absence } = group;
  const list = LIST_OF_SECTION[section];
  const isIncomplete = list !== undefined && share.incomplete.includes(list);
  const isUnknown = share.hasGaps || isIncomplete || (list !== undefined && !share.shared.includes(list));
  // An allergy may be recorded only as a problem.
  const mayBeElsewhere =
    mayBeWithheld(list, share) ||
    (list === 'allergy' && !(share.readsConditions ?? share.shared.includes('condition')));
  if (absence !== null && (isUnknown || (absence.kind !== 'no-information' && mayBeElsewhere)))
    return {
      ...group,
      absence: { kind: 'no-information', text: keyedPhrase('share-unknown'), resources: [] },
    };
  const hasDirective = section === 'directives' && items.length + quotes.length > 0;
  const warnings = [
    isIncomplete ? keyedPhrase('share-incomplete') : '',
    // A revocation may have been filed outside the share.
    hasDirective ? keyedPhrase('confirm-directive') : '',
    group.warning,
  ];
  return {
    ...group,
    items: items.map((item) =>
      hasDirective && items.length === 1 && isEmptyPhrase(dayPhrase(item))
        ? { ...item, text: joinPhrases([item.text, dayOrUndated(item)]) }
        : item,
    ),
    warning: joinPhrases(warnings, '; '),
  };
}
