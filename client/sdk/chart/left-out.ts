/** Finds the lines of the key information that a planned share would not show. Loaded on demand. */
import {
  buildKeyInformation,
  ENGLISH_DISPLAY_MESSAGES,
  EXTRACT_CATEGORIES,
  filingMonthOf,
  isCurrentEntry,
  monthAt,
  PERIOD_ALL,
  planExtracts,
  quotePhrase,
  renderPhraseInline,
  sharingCategoryOf,
  storedResourceOf,
  withholdingOf,
  type KeyInformationGroup,
  type KeyInformationSectionId,
  type Phrase,
  type Resource,
} from '#client/clinical';
import { toHex } from '#crypto';
import { withView } from '../network/ledger/proven-view.ts';
import { unlogged, type CallOptions } from '../network/transport/call-options.ts';
import { readKeyRecords } from '../reading/checkpoint/checked-reading.ts';
import { idOf } from '../reading/checkpoint/key-sources.ts';
import { keyContext } from '../reading/checkpoint/short-reading.ts';
import { patientToChange, type ChartContext } from '../reading/entries/context.ts';
import { LASTING_CATEGORIES } from '../reading/entries/current-entries.ts';
import { completenessOf, type Completeness } from '../reading/entries/gaps.ts';
import { isWithheld } from '../records/marks/marks.ts';
import { TREATMENT } from '../records/sharing/running-grants.ts';
import { isAllShared, expandScope } from '../records/sharing/scope.ts';
import type { ShareInit } from '../records/sharing/share-init.ts';
import { isNotesCompartment } from '../records/sharing/treating-scope.ts';
import { entryIdOf } from '../records/store/refiled.ts';
import { parseRecordResource } from '../records/store/versions.ts';
import { checkScope, isResearch, planScope, type ShareScope } from './share-scope.ts';

/** The category and month that would bring an entry into a share. */
export interface NeededPlace {
  readonly category: string;
  /** `YYYY-MM`, or `all` for an undated entry. */
  readonly month: string;
  /** Whether `includeCurrent` brings it in without that month. */
  readonly isCurrent: boolean;
}

/** A line of the key information that a share lacks, wholly or in part. */
export interface LeftOutLine {
  readonly section: KeyInformationSectionId;
  /** The line in English. */
  readonly text: string;
  /** The line for any language. @internal */
  readonly phrase: Phrase;
  /** The places of its missing entries. Empty if they are withheld, so that no choice includes them. */
  readonly needs: readonly NeededPlace[];
}

/** The result of `chart.keyInformationLeftOut`. */
export interface LeftOut extends Completeness {
  readonly lines: readonly LeftOutLine[];
}

/** See `Chart.keyInformationLeftOut`. */
export async function findLeftOut(
  context: ChartContext,
  { purpose = TREATMENT, ...chosen }: ShareScope & Pick<ShareInit, 'purpose'>,
  given: CallOptions,
): Promise<LeftOut> {
  checkScope(chosen);
  const [{ client, records: chart }, nowMs, options] = [context, context.now(), withView(given)];
  const patient = await patientToChange(context, options);
  const [reading, marks] = await Promise.all([
    readKeyRecords(chart, {}, options),
    client.records.marks({ patient }, options),
  ]);
  const { categories, includeCurrent = false } = chosen;
  const {
    months,
    further = [],
    surplus,
  } = await planScope(
    context,
    { ...chosen, isStudy: isResearch(purpose), expiresAtMs: nowMs },
    unlogged(options),
  );
  const scope = [{ categories, months }, ...further];
  const trimmed = new Set(marks.isInForce ? surplus : []);
  const inside = new Set<string>();
  for (const selection of scope) {
    const { hits } = await chart.find(
      { ...selection, isByPeople: true, withRefiled: true },
      unlogged(options),
    );
    for (const hit of hits) if (!trimmed.has(idOf(hit))) inside.add(entryIdOf(hit));
  }

  const display = { ...keyContext(patient, reading, nowMs), calendar: 'everywhere' } as const;
  const hits = new Map(reading.records.map((record) => [parseRecordResource(record), record.hit]));
  const isKeptOut = (resource: Resource): boolean => {
    const id = hits.get(resource)?.recordId;
    if (!marks.isInForce || id === undefined) return false;
    // What an earlier release stored gets its mark only when it is shared.
    return marks.all.has(toHex(id)) ? isWithheld(marks, id) : withholdingOf(resource) !== undefined;
  };
  const extracts = marks.isInForce && purpose === TREATMENT ? planExtracts(display, isKeptOut) : [];
  const isLimited = chosen.months !== undefined && chosen.includeEarlier !== true;

  /** Undefined if the share has the resource, or an extract of it for this section. */
  const needOf = (resource: Resource, section: KeyInformationSectionId): NeededPlace[] | undefined => {
    const hit = hits.get(resource);
    if (hit === undefined) return undefined;
    if (isKeptOut(resource)) return [];
    const { category: stored, period } = hit.compartment;
    const isUnsorted = stored === 'other' || isNotesCompartment(hit.compartment);
    const category = isUnsorted ? sharingCategoryOf(resource, () => display) : stored;
    const isCurrent = LASTING_CATEGORIES.includes(category);
    // The repair treats an undated record of an earlier release by the date that it has.
    const isUndated = period === PERIOD_ALL && !isCurrentEntry(resource, nowMs);
    const month = isUndated ? filingMonthOf(resource, { nowMs, isImported: true }) : period;
    const isMisdated =
      month !== period &&
      isLimited &&
      !(isCurrent && includeCurrent) &&
      !isAllShared(expandScope(scope), { categories: [category], months: [month] });
    if (inside.has(entryIdOf(hit)) && !isMisdated) return undefined;
    const extract = extracts.find(
      ({ section: own, sources: [document], parts }) =>
        document === resource && parts.length > 0 && section.startsWith(own),
    );
    if (extract === undefined) return [{ category, month, isCurrent }];
    const list = EXTRACT_CATEGORIES[extract.section];
    const isExtracted = categories.includes(list) && (includeCurrent || months.includes(monthAt(nowMs)));
    return isExtracted ? undefined : [{ category: list, month: monthAt(nowMs), isCurrent: true }];
  };
  const lines = buildKeyInformation(display).flatMap((group) =>
    statedLines(group).flatMap(({ phrase, sources }): LeftOutLine[] => {
      const { section } = group;
      const lacking = sources
        .map((one) => needOf(storedResourceOf(one), section))
        .filter((need) => need !== undefined);
      const text = (): string => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);
      return lacking.length === 0 ? [] : [{ section, text: text(), phrase, needs: lacking.flat() }];
    }),
  );
  return { lines, ...completenessOf(reading.missing) };
}

/** The lines that state something about the patient, each with the resources that it is made from. */
function statedLines(group: KeyInformationGroup): { phrase: Phrase; sources: readonly Resource[] }[] {
  const { section, items, quotes, absence } = group;
  // In the other sections, a line's further entries only repeat its newest one.
  const isCombined = section === 'allergies' || section.startsWith('drugs');
  return [
    ...items.map((item) => ({
      phrase: item.text,
      sources: (isCombined ? item.entries : [item, ...(item.corrections ?? [])]).map(
        ({ resource }) => resource,
      ),
    })),
    ...quotes
      .filter(({ kind }) => kind !== 'count')
      .map((quote) => ({ phrase: quotePhrase(quote), sources: [quote.resource] })),
    ...(absence === null || absence.kind === 'no-information'
      ? []
      : [{ phrase: absence.text, sources: absence.resources }]),
  ];
}
