/** One allergy list across all sources, with a line for each substance, joined by a shared code or an equal name. */
import { conceptCodes } from '../datatypes/codeable-concept.ts';
import { headPhrase } from '../line.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../phrase.ts';
import { allergyReactions, allergyRiskRank } from '../resources/allergy.ts';
import {
  comparable,
  contentPhrase,
  dayPhrase,
  distinctPhrases,
  groupByContent,
  joinByKeys,
  newestFirst,
  omit,
  substanceKeys,
  withoutHeadingLabels,
  type Entry,
  type Item,
  type Listing,
  type SourceNamer,
} from './entry.ts';

const isCurrent = ({ display }: Entry): boolean => display.standing === 'current';
const isAllergyResource = ({ resource }: Entry): boolean => resource.resourceType === 'AllergyIntolerance';

/** The most dangerous first. An allergy that one entry ends or refutes stays listed while another entry upholds it. */
export function buildAllergyList(entries: readonly Entry[], sourcesOf: SourceNamer): Listing {
  const sorted = entries.toSorted(
    (a, b) =>
      Number(isCurrent(b)) - Number(isCurrent(a)) ||
      allergyRiskRank(b.resource) - allergyRiskRank(a.resource) ||
      newestFirst(a, b),
  );
  const substances = joinByKeys(sorted, ({ resource, display }) =>
    substanceKeys(resource['code'], display.statement),
  );
  const items = substances.flatMap((same): Item[] => {
    const [main] = same;
    if (main === undefined || !isCurrent(main)) return [];
    const statement = namesOf(same.filter(isCurrent));
    // Entries that only spell the name differently say the same.
    const named = same.map((one) =>
      isCurrent(one) ? { ...one, display: { ...one.display, statement } } : one,
    );
    const parts = groupByContent(named).map((group, i) => {
      const entry = joinPhrases([contentPhrase(group[0].display), dayPhrase(group[0]), sourcesOf(group)]);
      return i === 0 ? entry : keyedPhrase('another-entry', { entry });
    });
    const warning = same.every(isCurrent) ? '' : keyedPhrase('entries-disagree');
    return [{ ...main, entries: same, text: joinPhrases([...parts, warning], '; ') }];
  });
  const omitted = substances.filter((same) => !same.some(isCurrent)).flat();
  return { items, omitted: omitted.map((entry) => omit(entry)) };
}

/** Every name that the entries use. A plural is left out where the singular is there. */
function namesOf(entries: readonly Entry[]): Phrase {
  const names = distinctPhrases(entries.map(({ display }) => display.statement));
  const plurals = new Set(names.map((name) => `${comparable(name)}s`));
  return joinPhrases(
    names.filter((name) => !plurals.has(comparable(name))),
    ' / ',
  );
}

/** The short form for the banner: the substance, its risk, how certain it is, and each entry's worst reaction. */
export function shortAllergyPhrase({ entries, ...main }: Item, language: string): Phrase {
  const current = entries.filter(isCurrent);
  const name = namesOf(current);
  const disputed = current.length < entries.length ? keyedPhrase('entries-disagree') : '';
  if (!current.some(isAllergyResource)) {
    const display = withoutHeadingLabels(main.display);
    const named = { ...display, statement: name, qualifiers: [...display.qualifiers, disputed] };
    // An observation names the substance in its value.
    return main.resource.resourceType === 'Observation' ? contentPhrase(named) : headPhrase(named);
  }
  const has = (member: string, code: RegExp) => (entry: Entry) =>
    conceptCodes(entry.resource[member]).some((one) => code.test(one));
  const risk = joinPhrases([
    current.some(has('criticality', /^(high|crith)$/i)) ? keyedPhrase('high-risk') : '',
    current.every(has('verificationStatus', /^(unconfirmed|presumed)$/)) ? keyedPhrase('unconfirmed') : '',
    disputed,
  ]);
  const reactions = distinctPhrases(
    current.map(({ resource }) => allergyReactions(resource, language)[0] ?? ''),
  );
  const aside = joinPhrases([risk, joinPhrases(reactions, '; ')], ': ');
  const isUnnamed = comparable(name) === comparable(keyedPhrase('unnamed'));
  return [isUnnamed ? keyedPhrase('unnamed-allergy') : name, isEmptyPhrase(aside) ? '' : [' (', aside, ')']];
}
