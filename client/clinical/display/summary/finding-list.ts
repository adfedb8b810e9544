/** The lines of the sections that list entries one by one: directives, conditions, blood groups, procedures and so on. */
import { yieldsTo } from '../../identity/authorship.ts';
import { hasPassed, isAhead, type Clock } from '../../datatypes/clock.ts';
import { fhirDateEndMs } from '../../datatypes/date.ts';
import { at, textOf } from '../../resource.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import {
  comparable,
  contentPhrase,
  dayPhrase,
  entryTimeMs,
  groupByContent,
  newestFirst,
  omit,
  type Entry,
  type Listing,
} from './entry.ts';
import { timePhrase } from '../line.ts';
import { answerKindOf } from '../../meaning/status-answer.ts';
import { isRedCellAntibody, namesRedCellAntibody } from '../../meaning/red-cell-antibody.ts';
import { PREGNANCY_MS, type KeyInformationSectionId } from '../../meaning/sections.ts';
import type { ResourceDisplay } from '../types.ts';

/** Sections whose undated entries could be mistaken for recent ones. */
const DATED: ReadonlySet<KeyInformationSectionId> = new Set(['conditions', 'procedures']);
/** `A+` or `Blood group 0 Rh(D) negative` needs no test name before it. */
const SELF_EXPLANATORY_BLOOD_GROUP = /^(blood )?(group |type )?(A|B|AB|O|0)\s?([+−-]|$|\s*\(?(rh|pos|neg))/i;
/** Any other word in the test's name, such as "cord" or "partner", may say whose blood it is. */
const BLOOD_GROUP_WORDS =
  /\b(ab[o0]|rh(esus|d)?|d|blood|group(e|ing)?|typ(e|ing)|panel|and|in|blutgruppe|sanguin|bloedgroep)\b/g;

/** Lists findings, newest first. Entries with identical content share a line, which shows the newest date. */
export function buildFindingList(
  section: KeyInformationSectionId,
  entries: readonly Entry[],
  clock: Clock,
): Listing {
  const { nowMs } = clock;
  const sorted = entries.toSorted(newestFirst);
  const newer = new Map<string, Entry[]>();
  const shown: Entry[] = [];
  const omitted = sorted.flatMap((entry) => {
    const { resource, display } = entry;
    // The last moment that the entry's date can mean.
    const timeMs = fhirDateEndMs(display.time?.start ?? display.time?.end ?? '');
    // A planned or proposed directive is still listed, with a label that shows its status.
    const isWish = section === 'directives' && ['planned', 'proposed'].includes(display.standing);
    if (display.standing !== 'current' && !isWish) return [omit(entry)];
    if (section === 'contacts' && resource['active'] === false) return [omit(entry, 'ended')];
    if (section === 'blood-group' && isRedCellAntibody(resource) && !mayHaveAntibody(display))
      return [omit(entry, 'ruled-out')];
    if (section === 'pregnancy' && nowMs - (timeMs ?? nowMs) >= PREGNANCY_MS) return [omit(entry, 'earlier')];
    // A later status of the same name replaces an earlier one. A blood group does not change, so it is never
    // replaced.
    if (resource.resourceType === 'Observation' && section !== 'blood-group' && timeMs !== undefined) {
      const name = comparable([display.statement, display.qualifiers]);
      const others = newer.get(name) ?? [];
      if (
        others.some(
          (one) =>
            timeMs < (entryTimeMs(one) ?? timeMs) &&
            outlasts(one, entry, clock) &&
            replaces(one, entry, section),
        )
      )
        return [omit(entry, 'earlier')];
      newer.set(name, [...others, entry]);
    }
    shown.push(entry);
    return [];
  });
  const isRepeatable = section === 'procedures' || section === 'immunizations';
  const groups = groupByContent(shown);
  const rivals = section === 'directives' && groups.length > 1 ? groups.map(([main]) => main) : undefined;
  const items = groups.map((same) => {
    const [main, ...earlier] = same;
    if (isRepeatable) omitted.push(...earlier.map((entry) => omit(entry, 'earlier')));
    const day = rivals ? directiveTimePhrase(main, rivals) : dayPhrase(main);
    return { ...main, entries: isRepeatable ? [main] : same, text: findingPhrase(main, section, day) };
  });
  return { items, omitted };
}

/** False for a status that has not begun, or that only interrupted the earlier one, as for an operation. */
function outlasts(later: Entry, earlier: Entry, clock: Clock): boolean {
  const isOver = ({ resource }: Entry): boolean =>
    hasPassed(textOf(at(resource, 'effectivePeriod', 'end')), clock);
  return !isAhead(later.display.time?.start, clock) && (!isOver(later) || isOver(earlier));
}

/** Whether a later observation of the same name answers the earlier one's question. */
function replaces(later: Entry, earlier: Entry, section: KeyInformationSectionId): boolean {
  const kind = answerKindOf(later.resource, section);
  return (
    kind !== undefined &&
    kind === answerKindOf(earlier.resource, section) &&
    !yieldsTo(later.resource, earlier.resource)
  );
}

/** When a directive was given. One that shares its day with another shows its time too. */
export function directiveTimePhrase(entry: Entry, others: readonly Entry[]): Phrase {
  if (isEmptyPhrase(dayPhrase(entry))) return keyedPhrase('no-date');
  const day = comparable(dayPhrase(entry));
  const sharesDay = others.some(
    (one) => one.resource !== entry.resource && comparable(dayPhrase(one)) === day,
  );
  return sharesDay ? timePhrase(entry.display.time) : dayPhrase(entry);
}

function findingPhrase(entry: Entry, section: KeyInformationSectionId, day: Phrase): Phrase {
  const { statement, value, parts, qualifiers, note } = entry.display;
  const isBare =
    section === 'blood-group' &&
    typeof value === 'string' &&
    SELF_EXPLANATORY_BLOOD_GROUP.test(value) &&
    parts.length === 0 &&
    !/\p{L}/u.test(comparable(statement).replaceAll(BLOOD_GROUP_WORDS, '')) &&
    isEmptyPhrase([qualifiers, note]);
  return joinPhrases([
    isBare ? value : contentPhrase(entry.display),
    isEmptyPhrase(day) && DATED.has(section) ? keyedPhrase('no-date') : day,
  ]);
}

/** Whether results name different ABO groups or Rh types. Values that cannot be parsed are compared as text. */
export function bloodGroupsDisagree(entries: readonly Entry[]): boolean {
  const facts = entries
    .filter(({ resource }) => !isRedCellAntibody(resource))
    .flatMap(({ display }) => [{ name: display.statement, value: display.value }, ...display.parts])
    // A panel lists the antibody screen beside the group, and its "negative" is not an Rh type.
    .filter(({ name, value }) => !isEmptyPhrase(value) && !namesRedCellAntibody(comparable(name)))
    .filter(({ name }) => !/^(kell|k|duffy|kidd|dat|direct|coombs)\b/.test(comparable(name)))
    .flatMap(({ name, value }) => {
      const text = comparable(value).replace(/\ba[12]/, 'a');
      const abo = /(?<![\p{L}\p{N}])(ab|a|b|o|0)(?=$|[^\p{L}\p{N}]|rh|pos|neg)/u
        .exec(text)?.[1]
        ?.replace('0', 'o');
      const sign = /(pos|\+)|n[eé]g|[−–-](?:ve\b|(?= ?(?:$|[(),;])))/.exec(text);
      const rh = sign === null ? undefined : sign[1] ? '+' : '-';
      const other = abo === undefined && rh === undefined && text !== '' ? text : undefined;
      return [
        { of: 'abo', value: abo },
        { of: 'rh', value: rh },
        { of: `name:${comparable(name)}`, value: other },
      ].filter((fact) => fact.value !== undefined);
    });
  return [...Map.groupBy(facts, ({ of }) => of).values()].some(
    (same) => new Set(same.map(({ value }) => value)).size > 1,
  );
}

const NEGATIVE =
  /^(n[eé]g(ati(ve?|e?f|vo))?|not (detected|found|present)|non[- ]?reactive|(none|no antibodies)( (detected|found))?|no|nil|absent|nicht nachweisbar|keine|aucun|geen)( \(qualifier value\))?\.?$/;

/**
 * False only for a plain negative. Antibodies matter for life, even if a later screen is negative: the titre can fall
 * below the detection limit, and the next incompatible transfusion raises it again.
 */
function mayHaveAntibody({ value, parts, note, flags }: ResourceDisplay): boolean {
  const results = [value, ...parts.map((part) => part.value)].filter((one) => !isEmptyPhrase(one));
  if (results.length === 0 || !isEmptyPhrase(note) || flags.length > 0) return true;
  return results.some((one) => !NEGATIVE.test(comparable(one)));
}
