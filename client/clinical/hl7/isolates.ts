/**
 * Links each susceptibility to its isolate, as `derivedFrom` with the organism's name, so that it is never shown alone.
 * Senders express the link by OBR-26, by a shared sub-id (OBX-4), or only by the order of the segments.
 *
 * The isolate is sought in the result's own order first, and then in the parent culture (`parent-culture.ts`).
 */
import {
  findingOf,
  isOrganism,
  isSusceptibility,
  mayBeOrganism,
  namesNothing,
  reportsGrowth,
  testNameOf,
} from '../laboratory/microbiology.ts';
import { at, textOf, type JsonObject } from '../resource.ts';
import { keyOf, type ChartDraft } from './chart-draft.ts';
import type { Order, Result } from './orders.ts';
import { parentCultureResults } from './parent-culture.ts';
import type { StoredResult } from './stored-report.ts';

/** Tests that describe one isolate: "Colony count", "Keimzahl", "ESBL screen". */
const DETAIL_TEST = /count|colon[yi]|growth|quantit|zahl|ESBL|lactamase|carbapenemase|comment/i;
/** Orders of susceptibilities: "Susceptibility panel", "Antibiogramm", "MIC". */
const PANEL_TEST = /suscept|sensitiv|antibiogra|\bMIC\b/i;
/** Units of an inhibitory concentration or a zone diameter, which may lack an interpretation: mg/L, µg/mL, mm. */
const MIC_UNIT = /^(?:mg\/L|(?:[uµμ]|mc)g\/mL|mm)$/i;

/**
 * A reference to the isolate, or undefined if the message says nothing of one.
 * - `unnamed`: it may be an organism that we did not recognise. The result is filed without one, in the sender's order.
 * - `unclear`: the message contradicts itself, does not tell its organisms apart, or came before its culture.
 */
export type IsolateLink = JsonObject | 'unnamed' | 'unclear' | undefined;

export class IsolateFinder {
  readonly #draft: ChartDraft;
  readonly #order: Order;
  readonly #ids: ReadonlyMap<Result, string>;
  readonly #earlierReports: readonly string[];
  readonly #organisms: readonly Result[];
  /** The other texts that are sent like an organism, under its test or the next of a numbered series. */
  readonly #lookalikes: readonly Result[];
  readonly #susceptibilities: readonly Result[];
  /** The organisms and susceptibilities in the order of the message. */
  readonly #sequence: readonly Result[];
  /** The results whose position says nothing about their isolate. */
  readonly #unplaced: ReadonlySet<Result>;
  /** Whether the sub-ids only number the segments, and so do not identify isolates. */
  readonly #subIdsAreSerial: boolean;
  #parentResults: StoredResult[] | undefined;

  /** @param earlierReports the keys of the reports already applied from the same message */
  constructor(
    draft: ChartDraft,
    order: Order,
    ids: ReadonlyMap<Result, string>,
    earlierReports: readonly string[],
  ) {
    this.#draft = draft;
    this.#order = order;
    this.#ids = ids;
    this.#earlierReports = earlierReports;
    const results = order.category === 'laboratory' ? [...ids.keys()] : [];
    this.#organisms = results.filter(({ elements }) => isOrganism(elements));
    this.#susceptibilities = results.filter(({ elements }) => isSusceptibility(elements));
    this.#sequence = results.filter(
      (result) => this.#organisms.includes(result) || this.#susceptibilities.includes(result),
    );
    this.#lookalikes = results.filter(({ elements }) =>
      this.#organisms.some((organism) => isLookalike(elements, organism.elements)),
    );
    this.#unplaced = afterOtherTexts(results, this.#organisms, this.#lookalikes);
    this.#subIdsAreSerial = hasSerialSubIds(results, this.#susceptibilities);
  }

  linkOf(result: Result): IsolateLink {
    if (this.#organisms.includes(result)) return undefined;
    return this.#susceptibilities.includes(result)
      ? this.#linkOfSusceptibility(result)
      : this.#linkOfOther(result);
  }

  #linkOfSusceptibility(result: Result): IsolateLink {
    const hasOrganisms = this.#organisms.length > 0;
    const isolate = hasOrganisms ? this.#isolateInOrder(result) : undefined;
    if (isolate !== undefined) return typeof isolate === 'string' ? isolate : this.#linkInOrder(isolate);
    const link = this.#linkInParent(result);
    if (link !== undefined) return link;
    if (this.#lookalikes.some(({ subId }) => groupOf(subId) === groupOf(result.subId))) return 'unnamed';
    const expectsIsolate =
      hasOrganisms ||
      this.#order.parent !== undefined ||
      this.#parentCulture().some(({ resource }) => isOrganism(resource));
    return expectsIsolate ? 'unclear' : undefined;
  }

  /** Links a result such as a colony count, or a concentration without an interpretation. */
  #linkOfOther(result: Result): IsolateLink {
    if (this.#organisms.length > 0) {
      const isolate = this.#isolateDescribedBy(result);
      return isolate && this.#linkInOrder(isolate);
    }
    const { parent, elements } = this.#order;
    const isPanel = this.#susceptibilities.length > 0 || PANEL_TEST.test(testNameOf(elements));
    return isPanel && parent !== undefined ? this.#linkInParent(result) : undefined;
  }

  #linkInOrder(isolate: Result): JsonObject {
    const organisms = this.#organisms.map(({ elements }) => elements);
    return {
      reference: `Observation/${this.#ids.get(isolate)}`,
      display: numberedName(isolate.elements, organisms),
    };
  }

  #isolateDescribedBy(result: Result): Result | undefined {
    const [isolate, ...others] = this.#organismsBySubId(result);
    const isMeasured = MIC_UNIT.test(textOf(at(result.elements, 'valueQuantity', 'unit')) ?? '');
    const isDetail = this.#organisms.length > 1 && DETAIL_TEST.test(testNameOf(result.elements));
    return (isMeasured || isDetail) && others.length === 0 ? isolate : undefined;
  }

  /**
   * Finds a susceptibility's isolate by its sub-id and its position, which must not contradict each other. Returns
   * undefined if the sub-id refers to an isolate that this message does not repeat.
   */
  #isolateInOrder(result: Result): Result | 'unnamed' | 'unclear' | undefined {
    const byPosition = this.#organismByPosition(result);
    const [bySubId, ...others] = this.#organismsBySubId(result);
    const isUnplaced = this.#unplaced.has(result);
    if (bySubId && isUnplaced && this.#lookalikes.some(({ subId }) => subId === bySubId.subId))
      return 'unnamed';
    if (bySubId !== undefined && others.length === 0)
      return byPosition === undefined || byPosition === bySubId ? bySubId : 'unclear';
    const usesSubIds =
      !this.#subIdsAreSerial && [result, ...this.#organisms].every(({ subId }) => subId !== '');
    if (bySubId === undefined && usesSubIds) return undefined;
    if (isUnplaced) return 'unnamed';
    return byPosition === undefined || this.#isTestedTwice(result, byPosition) ? 'unclear' : byPosition;
  }

  /** The organisms with the result's sub-id, or else with its group. */
  #organismsBySubId({ subId }: Result): Result[] {
    if (subId === '' || this.#subIdsAreSerial) return [];
    return firstMatch(
      this.#organisms.filter((organism) => organism.subId === subId),
      this.#organisms.filter((organism) => groupOf(organism.subId) === groupOf(subId)),
    );
  }

  /** Each organism is followed by its own susceptibilities, unless the organisms are listed together. */
  #organismByPosition(result: Result): Result | undefined {
    const organisms = this.#organisms;
    const sequence = this.#sequence;
    const areListedTogether = sequence.some(
      (current, i) => organisms.includes(current) && organisms.includes(sequence[i + 1] as Result),
    );
    if (areListedTogether || this.#unplaced.has(result)) return undefined;
    if (organisms.length === 1) return organisms[0];
    return sequence.slice(0, sequence.indexOf(result)).findLast((earlier) => organisms.includes(earlier));
  }

  /** The same drug twice under one organism implies a second organism that we failed to recognise. */
  #isTestedTwice(result: Result, isolate: Result): boolean {
    const following = this.#sequence.slice(this.#sequence.indexOf(isolate) + 1);
    const end = following.findIndex((later) => this.#organisms.includes(later));
    return (end < 0 ? following : following.slice(0, end)).some(
      (other) =>
        other !== result &&
        !this.#unplaced.has(other) &&
        other.test === result.test &&
        other.valueType === result.valueType,
    );
  }

  #linkInParent(result: Result): IsolateLink {
    const { parent } = this.#order;
    const ownSubId = this.#subIdsAreSerial || parent?.name ? '' : result.subId;
    return linkInCulture(this.#parentCulture(), parent, parent?.subId || ownSubId);
  }

  #parentCulture(): StoredResult[] {
    return (this.#parentResults ??= parentCultureResults(this.#draft, this.#order, this.#earlierReports));
  }
}

export const organismName = (isolate: JsonObject): string =>
  findingOf(isolate).replaceAll(/\s+/g, ' ').trim();

/** An isolate's name, numbered as in "E. coli #2" if the culture has several isolates of that species. */
function numberedName(isolate: JsonObject, culture: readonly JsonObject[]): string {
  const name = organismName(isolate);
  const strains = culture.filter((result) => organismName(result) === name && isOrganism(result));
  return strains.length > 1 ? `${name} #${strains.indexOf(isolate) + 1}` : name;
}

/** The group of a sub-id. Both `2.1` and `^2^1` (the form since v2.8.2) belong to group 2. */
const groupOf = (subId: string): string => /[^.^]+/.exec(subId)?.[0] ?? '';

/** The matches of the first rule that has any. */
const firstMatch = <T>(...rules: T[][]): T[] => rules.find(({ length }) => length > 0) ?? [];

/** Whether no two results share a group, although three or more drugs were tested. */
const hasSerialSubIds = (results: readonly Result[], susceptibilities: readonly Result[]): boolean =>
  new Set(results.map(({ subId }) => groupOf(subId))).size === results.length &&
  new Set(susceptibilities.map(({ test }) => test)).size > 2;

/** Whether a result is a text that could be an organism, although we do not recognise one. */
const isOtherText = (result: JsonObject): boolean =>
  !isOrganism(result) && !isSusceptibility(result) && !namesNothing(result);

/** Whether a text is sent like an organism, as "Result 2" is beside "Result 1". */
function isLookalike(result: JsonObject, organism: JsonObject): boolean {
  const [name, other] = [result, organism].map((one) => testNameOf(one).replaceAll(/[\d\W]/g, ''));
  return (name === other || mayBeOrganism(result)) && isOtherText(result);
}

/**
 * The results whose position links them to no organism, because another text stands between the two. A lookalike right
 * before an organism counts too, since the two may be listed together.
 */
function afterOtherTexts(
  results: readonly Result[],
  organisms: readonly Result[],
  lookalikes: readonly Result[],
): Set<Result> {
  const found = new Set<Result>();
  let lastName = '';
  let isUnplaced = false;
  let isAfterLookalike = false;
  for (const result of organisms.length === 0 ? [] : results) {
    const name = organismName(result.elements);
    if (organisms.includes(result)) {
      lastName = name;
      isUnplaced = isAfterLookalike;
    } else if (isSusceptibility(result.elements)) isAfterLookalike = false;
    else if (isOtherText(result.elements) && !(lastName !== '' && name.includes(lastName))) {
      isUnplaced = true;
      isAfterLookalike ||= lookalikes.includes(result);
    }
    if (isUnplaced) found.add(result);
  }
  return found;
}

/**
 * Links to the one stored result that OBR-26 or a sub-id means. Without one, the link has only the organism's name
 * from OBR-26, if that gives any.
 */
function linkInCulture(
  culture: readonly StoredResult[],
  parent: Order['parent'],
  subId: string,
): IsolateLink {
  const organisms = culture.filter(({ resource }) => isOrganism(resource));
  const ofParentTest = culture.filter(
    ({ test, resource }) => test === parent?.test && resource['valueQuantity'] === undefined,
  );
  const byName = organisms.filter(
    ({ resource }) => organismName(resource).toLowerCase() === parent?.name.toLowerCase(),
  );
  const bySubId = withSubId(organisms, subId);
  const byTestAndSubId = bySubId.filter((organism) => ofParentTest.includes(organism));
  const unrecognisedBySubId = withSubId(ofParentTest, subId);
  const byGroup = withSubId(organisms, groupOf(subId));
  const byElimination = parent?.name
    ? []
    : firstMatch(onlyWithoutSubId(ofParentTest), subId === '' ? organisms : onlyWithoutSubId(organisms));

  const [match, ...others] = firstMatch(
    byTestAndSubId,
    bySubId,
    unrecognisedBySubId,
    byGroup,
    byName,
    byElimination,
  );
  if (match === undefined || others.length > 0) return parent?.name ? { display: parent.name } : undefined;
  const candidates = isolatesLike(match, culture, subId);
  const named = candidates.filter((one) => byName.includes(one));
  const [isolate = match, ...rivals] = firstMatch(named, candidates);
  if (rivals.length > 0)
    return { display: parent?.name || candidates.map(({ resource }) => organismName(resource)).join(' or ') };
  const isGuess = subId === '' && byName.length === 0 && !ofParentTest.includes(isolate);
  if (isGuess && culture.some(({ resource }) => isLookalike(resource, isolate.resource))) return 'unnamed';
  const contradictsName = byName.length > 0 && !byName.includes(isolate);
  if (contradictsName) return 'unclear';
  const resources = culture.map(({ resource }) => resource);
  return { reference: keyOf(isolate.resource), display: numberedName(isolate.resource, resources) };
}

/**
 * The results with the test and sub-id of `first` that may be an isolate. Some laboratories send an isolate as two
 * results, its amount and its organism, and others give two isolates one sub-id.
 */
function isolatesLike(first: StoredResult, culture: readonly StoredResult[], subId: string): StoredResult[] {
  const siblings = culture.filter(({ test }) => test === first.test);
  if (!first.hasSubId(subId)) return [first];
  const repeats: StoredResult[] = [];
  for (const one of siblings) if (one.hasSubId(subId, repeats.length + 1)) repeats.push(one);
  return [first, ...repeats].filter(({ resource }) => reportsGrowth(resource) || !namesNothing(resource));
}

const withSubId = (results: readonly StoredResult[], subId: string): StoredResult[] =>
  subId === '' ? [] : results.filter((result) => result.hasSubId(subId));

/** The only result, provided that it has no sub-id by which it could be another isolate. */
const onlyWithoutSubId = (results: readonly StoredResult[]): StoredResult[] =>
  results.length === 1 ? results.filter((result) => result.hasSubId('')) : [];
