/** One allergy list across all sources, with a line for each name. */
import { conceptCodes } from '../../datatypes/codeable-concept.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { identityWarnings } from '../identity-warnings.ts';
import { headPhrase } from '../line.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { allergyDoubt, allergyRiskRank, lacksSubstance, worstReactions } from '../resources/allergy.ts';
import {
  comparable,
  contentPhrase,
  dayPhrase,
  distinctPhrases,
  groupByContent,
  groupByName,
  newestFirst,
  omit,
  ownEntries,
  partAuthorsPhrase,
  withoutHeadingLabels,
  type Entry,
  type Item,
  type Listing,
  type SourceNamer,
} from './entry.ts';
import { mayBeOtherPatient } from '../../identity/undone-merge.ts';

const isCurrent = ({ display }: Entry): boolean => display.standing === 'current';
const isAllergyResource = ({ resource }: Entry): boolean => resource.resourceType === 'AllergyIntolerance';

/**
 * Lists allergies, most dangerous first. An allergy that one entry ends or refutes stays listed while another
 * entry says it is current.
 */
export function buildAllergyList(entries: readonly Entry[], sourcesOf: SourceNamer): Listing {
  const sorted = entries.toSorted(
    (a, b) =>
      Number(isCurrent(b)) - Number(isCurrent(a)) ||
      allergyRiskRank(b.resource) - allergyRiskRank(a.resource) ||
      Number(mayBeOtherPatient(a.resource)) - Number(mayBeOtherPatient(b.resource)) ||
      newestFirst(a, b),
  );
  const substances = groupByName(sorted, ({ resource }) => resource['code']);
  const items = substances.flatMap((same): Item[] => {
    const [main] = same;
    if (main === undefined || !isCurrent(main)) return [];
    const parts = groupByContent(same).map((group, i) => {
      const entry = joinPhrases([
        contentPhrase(group[0].display),
        dayPhrase(group[0]),
        sourcesOf(group),
        partAuthorsPhrase(group, same),
      ]);
      return i === 0 ? entry : keyedPhrase('another-entry', { entry });
    });
    const warning = same.every((one) => isCurrent(one) || mayBeOtherPatient(one.resource))
      ? ''
      : keyedPhrase('entries-disagree');
    return [{ ...main, entries: same, text: joinPhrases([...parts, warning], '; ') }];
  });
  const omitted = substances.filter((same) => !same.some(isCurrent)).flat();
  return { items, omitted: omitted.map((entry) => omit(entry)) };
}

/**
 * The short form for the banner: the substance, its risk, how certain it is, and each entry's worst reactions.
 * If the name lacks the substance, the notes stand in for it.
 */
export function shortAllergyPhrase(main: Item, context: RecordContext): Phrase {
  const entries = ownEntries(main).filter((entry) => isCurrent(entry) || !mayBeOtherPatient(entry.resource));
  const current = entries.filter(isCurrent);
  const name = main.display.statement;
  const disputed = current.length < entries.length ? keyedPhrase('entries-disagree') : '';
  if (!current.some(isAllergyResource)) {
    // An observation names the substance in its value.
    const phrases = [main, ...current].map(({ resource, display }) => {
      const named = { ...withoutHeadingLabels(display), qualifiers: [...display.qualifiers, disputed] };
      return resource.resourceType === 'Observation' ? contentPhrase(named) : headPhrase(named);
    });
    return joinPhrases(distinctPhrases(phrases), '; ');
  }
  const has = (member: string, code: RegExp) => (entry: Entry) =>
    conceptCodes(entry.resource[member]).some((one) => code.test(one));
  const isUnsure = current.every(({ resource }) => context.doubtsAbout(resource).isSubjectUnsure);
  const doubts = current.map(({ resource }) => allergyDoubt(resource, context.language));
  const risk = joinPhrases([
    ...(isUnsure ? identityWarnings(main.resource, context) : []),
    current.every(({ resource }) => mayBeOtherPatient(resource)) ? keyedPhrase('other-patient') : '',
    current.some(has('criticality', /^(high|crith)$/i)) ? keyedPhrase('high-risk') : '',
    ...(doubts.some(isEmptyPhrase) ? [] : distinctPhrases(doubts)),
    disputed,
  ]);
  const reactions = distinctPhrases(current.flatMap(({ resource }) => worstReactions(resource, context)));
  const notes = lacksSubstance(name) ? distinctPhrases(current.map(({ display }) => display.note)) : [];
  const aside = joinPhrases([risk, joinPhrases([...notes, ...reactions], '; ')], ': ');
  const isUnnamed = comparable(name) === comparable(keyedPhrase('unnamed'));
  return [isUnnamed ? keyedPhrase('unnamed-allergy') : name, isEmptyPhrase(aside) ? '' : [' (', aside, ')']];
}
