import { equalBytes, toHex } from '#crypto';
import {
  buildDisplayContext,
  ClientError,
  lastNote,
  lettersAfter,
  parseRecordResource,
  readKeyRecords,
  RECORD_VIEW_NAMES,
  saveCachedView,
  tolerateFailure,
  type KeyRecords,
  type OpenedRecord,
} from '#client/sdk';
import {
  addressOf,
  buildKeyInformation,
  buildPatientBanner,
  contactPointsOf,
  correctedMedicineLine,
  displayResource,
  lettersWithResults,
  linkPhrase,
  LIST_OF_SECTION,
  sectionLines,
  sourcesToOpen,
  storedResourceOf,
  textOf,
  type KeyInformationGroup,
  type KeyInformationLine,
  type KeyInformationSectionId,
  type MedicineLine,
  type PatientBannerData,
  type Phrase,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { withAllergyMark } from './allergy-marks.ts';
import { entryRights, type EntryRights } from './authorship.ts';
import { entriesInBanner } from './banner-allergies.ts';
import { openEntryKind, type EntryKind } from './resource-view.ts';
import { chartOf, type ChartAccess } from './chart-access.ts';
import { patientIdentity } from './patient-identity.ts';
import { quoteViews, type QuoteView } from './quote-view.ts';
import { proofAtHeight, withGaps, type ProofView } from './proof.ts';

/**
 * Why a list may lack entries: they are not shared with the user, the user's keys cannot open them, they are damaged, they
 * failed to load, they are still loading, or old documents have not been opened.
 */
export type MissingReason = 'unshared' | 'incomplete' | 'unreadable' | 'unread' | 'coming' | 'unopened';

/** A record that a list cannot show, and that the reader should open. `record` is a hex id. */
export interface SourceLink {
  record: string;
  title: Phrase;
}

/** The banner shown above every page of a record. */
export interface BannerView extends PatientBannerData {
  /** Why its allergies may be incomplete. */
  gap: MissingReason | null;
  /** The documents and entries that may name another allergy. */
  toOpen?: SourceLink[] | undefined;
  /** The hex ids of its allergies, if it stands in for their card and so links to them. */
  allergyEntries?: string[];
  /** The shared list categories that may lack an entry. */
  partialLists?: readonly string[] | undefined;
  /** The patient's hex id, if an allergy or a medicine is withheld from a treating colleague. */
  withheldOf?: string;
  /** The recorded blood groups and antibodies, with the warning if they disagree. */
  bloodGroup?: Phrase[];
  /** How to reach the patient: a current telephone number if there is one. */
  contact?: string;
  /** A second number, such as a hospital's beside the typed one. */
  otherContact?: string;
  address?: string;
}

export interface KeyInformationSectionView {
  section: KeyInformationSectionId;
  /**
   * `record` is a hex id, empty for lines within a document. `isItem` marks an entry or a quote, as opposed
   * to a remark on the section.
   */
  lines: {
    kind: KeyInformationLine['kind'];
    text: Phrase;
    head?: Phrase | undefined;
    /** Shown after `head`, instead of `text`. */
    medicine?: MedicineLine;
    /** A quote's rows, shown instead of `text`. */
    table?: QuoteView;
    record: string;
    /** The hex ids of all entries on the line, if there are several. */
    merged?: string[];
    isItem: boolean;
    isNote?: boolean;
    authors?: KeyInformationLine['authors'];
    isCorrection?: boolean;
    entryKind?: EntryKind;
  }[];
  /** The hex ids of all entries behind the lines. */
  records?: string[];
  /** Set if the section may be empty for a reason other than having no entries. `partial`: a share has only part of it. */
  gap: Exclude<MissingReason, 'unopened'> | 'partial' | null;
  toOpen?: SourceLink[];
  /** Set on a delegate's allergy, medication or problem list if the share may lack a current entry. */
  isPartial?: boolean;
}

/** The step that needs the network: opening a share, getting a team's keys, or an audit line that cannot be queued. */
export type OutageCause = 'share' | 'keys' | 'audit';

/** The key information of a patient, whatever the date of its entries. */
export interface KeyInformationView {
  banner: BannerView;
  sections: KeyInformationSectionView[];
  /** Null when it could not be loaded. */
  proof: ProofView | null;
  /** See `cachedRecordView`. */
  isOutdated?: true;
  /** Set if it could not be loaded because the network has no quorum. */
  outage?: OutageCause;
  /** Set if the gap `withheld` in `proof` concerns only lists, which have their own marks. */
  isGapMarked?: true;
  /** Some of the patient's records were erased; `listRemovedEntries` says whether any was a clinician's. */
  hasErasures?: boolean;
  /** The hex ids of the entries that are kept out of shares. */
  withheld?: string[];
  /** Absent until the chart has been read. */
  rights?: EntryRights;
  /** The number of old documents that a colleague opens on request. */
  unopened?: number | undefined;
  /** The letters whose results are not among the latest results, newest first. */
  resultLetters?: SourceLink[] | undefined;
  /** Hex id of the newest note by a clinician. */
  lastNote?: string | undefined;
  /** The letters that are newer than that note, newest first. */
  newerLetters?: SourceLink[] | undefined;
  /**
   * Set if a checkpoint selected the older records. Holds its author's hex id and the time that it covers up
   * to.
   */
  checkpoint?: { author: string; authorName: string; timeMs: number } | undefined;
}

/** See `readKeyRecords`. */
type KeyInformationScope = Parameters<typeof readKeyRecords>[1];

/** Opens all records, of any age, that may still be current. */
export async function keyInformationRecords(
  chart: ChartAccess,
  scope: KeyInformationScope = {},
): Promise<KeyRecords & { proof: ProofView }> {
  const { client, options } = chart;
  const reading = await readKeyRecords(chartOf(chart).records, scope, options);
  // The patient's cached view may have been built from a checkpoint that has just proved to be wrong.
  if (scope.isWhole && reading.isCheckpointDue && equalBytes(chart.patient, client.keys.id))
    saveCachedView(client, RECORD_VIEW_NAMES.keyInformation, undefined);
  // Plots, lists and forms come here too. Only the overview asks for the other steps.
  if (reading.isCheckpointDue) void chartOf(chart).keepUp({ only: 'checkpoint', isCheckpointDue: true });
  // A document outside the share is no fault of the reading. Each list that it concerns has its own mark.
  const gaps = reading.missing.filter(({ reason }) => reason !== 'not-shared');
  return { ...reading, proof: withGaps(await proofAtHeight(client, reading.height, options), gaps) };
}

/** Opens the key information, which every list of records needs as its context. */
export const readListContext = (chart: ChartAccess): Promise<KeyRecords | undefined> =>
  keyInformationRecords(chart, { defersDocuments: true }).catch(tolerateFailure(chart.options));

/** Loads the key information, as far as the user may open it. */
export async function loadKeyInformation(
  chart: ChartAccess,
  scope: KeyInformationScope = {},
): Promise<KeyInformationView> {
  try {
    const { records, proof, missing, urls, history, checkpoint, unopened } = await keyInformationRecords(
      chart,
      { ...scope, defersDocuments: scope.isWhole !== true },
    );
    const share = await chartOf(chart).records.share?.lists(missing, chart.options);
    const displayContext = buildDisplayContext(records, await patientIdentity(chart, records), {
      calendar: 'reader',
      history,
      share,
      ...(urls && { urls }),
    });
    const note = lastNote(records, displayContext);
    const letters = note ? lettersAfter(note, records, displayContext) : [];
    // Each list states by itself what is withheld or not shared.
    const reasons = missing.flatMap(({ reason }) =>
      reason === 'withheld' || reason === 'not-shared' ? [] : reason,
    );
    const isRead = reasons.length === 0;
    const cause = reasons.every((reason) => reason === 'unreadable') ? 'unreadable' : 'incomplete';
    const { banner, sections } = buildKeyInformationView(
      displayContext,
      records,
      isRead ? (unopened ? 'unopened' : null) : cause,
    );
    const { withheld = [], incomplete = [] } = share ?? {};
    const isGapMarked = isRead && withheld.length > 0 && withheld.every((name) => incomplete.includes(name));
    const treatment = share?.incomplete.length
      ? await chartOf(chart).records.share?.treatment(chart.options)
      : undefined;
    const warning = treatment?.withheld.length ? { withheldOf: toHex(chart.patient) } : {};
    return {
      banner:
        chart.share?.withPatientName({ ...banner, ...warning, partialLists: share?.incomplete }) ?? banner,
      sections,
      proof,
      ...(isGapMarked && { isGapMarked }),
      unopened,
      hasErasures: chart.client.records.hasErasures(chart.patient),
      rights: entryRights(chart),
      resultLetters: linksTo(lettersWithResults(displayContext), records),
      lastNote: note && toHex(note.hit.recordId),
      newerLetters: linksTo(
        letters.map((resource) => ({ resource, display: displayResource(resource, displayContext) })),
        records,
      ),
      checkpoint: checkpoint && {
        author: toHex(checkpoint.author),
        authorName: '',
        timeMs: checkpoint.timeMs,
      },
    };
  } catch (error) {
    if (!(error instanceof ClientError) || chart.options.signal.aborted) throw error;
    // Show the page without the key information rather than failing, and say that it is missing.
    const view = await identityOnlyView(chart, 'unread');
    return error.reason === 'no-quorum' ? { ...view, outage: outageCause(chart, error) } : view;
  }
}

const outageCause = ({ share }: ChartAccess, { facts }: ClientError): OutageCause =>
  share ? 'share' : facts['needs'] === 'keys' ? 'keys' : 'audit';

/** Why a share's list may lack a current entry. Null if the share vouches for it, and undefined for other sections. */
function shareGapOf(
  section: KeyInformationSectionId,
  { share }: RecordContext,
): 'partial' | 'unshared' | null | undefined {
  const list = LIST_OF_SECTION[section];
  if (share === undefined || list === undefined) return undefined;
  if (!share.shared.includes(list)) return 'unshared';
  return share.incomplete.includes(list) ? 'partial' : null;
}

/** Links to a section's `sourcesToOpen`. Undefined if it has none. */
export function linksToOpen(
  group: KeyInformationGroup | undefined,
  context: RecordContext,
  records: readonly OpenedRecord[],
): SourceLink[] | undefined {
  return linksTo(group ? sourcesToOpen(group, context) : [], records);
}

function linksTo(
  entries: ReturnType<typeof sourcesToOpen>,
  records: readonly OpenedRecord[],
): SourceLink[] | undefined {
  const links = entries.flatMap((entry) => {
    const source = records.find((one) => parseRecordResource(one) === storedResourceOf(entry.resource));
    return source ? { record: toHex(source.hit.recordId), title: linkPhrase(entry) } : [];
  });
  return links.length === 0 ? undefined : links;
}

/** A view with only the patient's identity from the account, used when none of the record has been read. */
export async function identityOnlyView(chart: ChartAccess, gap: MissingReason): Promise<KeyInformationView> {
  const displayContext = buildDisplayContext([], await patientIdentity(chart, []), { calendar: 'reader' });
  const { banner, sections } = buildKeyInformationView(displayContext, [], gap);
  return { banner: chart.share?.withPatientName(banner) ?? banner, sections, proof: null };
}

/** The lists that are open so far. It has no actions, counts or "none" statements, which need the whole chart. */
export async function firstListsView(
  chart: ChartAccess,
  records: readonly OpenedRecord[],
): Promise<KeyInformationView> {
  const displayContext = buildDisplayContext(records, await patientIdentity(chart, records), {
    calendar: 'reader',
  });
  const { banner, sections } = buildKeyInformationView(displayContext, records, 'coming');
  return asStaleView({
    banner: chart.share?.withPatientName(banner) ?? banner,
    sections: sections.map((one) => ({ ...one, lines: one.lines.filter(({ isItem }) => isItem) })),
    proof: null,
  });
}

/**
 * An earlier view, shown while it is reloaded. Its "none" statements are dropped, since they may no longer
 * hold.
 */
export const asStaleView = ({ banner, sections, isOutdated }: KeyInformationView): KeyInformationView => ({
  ...(isOutdated && { isOutdated }),
  banner: { ...banner, gap: 'coming' },
  sections: sections.map((one) => (one.lines.some(({ isItem }) => isItem) ? one : { ...one, gap: 'coming' })),
  proof: null,
});

function contactOf({ details }: RecordContext): Pick<BannerView, 'contact' | 'otherContact' | 'address'> {
  const points = contactPointsOf(details ?? {}).map(({ value }) => textOf(value)?.slice(0, 120));
  const [contact, otherContact] = new Set(points);
  const address = addressOf(details ?? {}).slice(0, 400);
  return { ...(contact && { contact }), ...(otherContact && { otherContact }), ...(address && { address }) };
}

/**
 * `gap` says why entries may be missing. The entries shown are then still valid, but "none" cannot be
 * claimed.
 */
export function buildKeyInformationView(
  displayContext: RecordContext,
  records: readonly OpenedRecord[],
  gap: MissingReason | null,
): Omit<KeyInformationView, 'proof'> & { held: ReadonlySet<Resource> } {
  const ids = new Map(records.map((record) => [parseRecordResource(record), toHex(record.hit.recordId)]));
  const banner = { ...buildPatientBanner(displayContext), ...contactOf(displayContext) };
  const keyInformation = buildKeyInformation(displayContext);
  const bloodGroup = keyInformation
    .filter(({ section }) => section === 'blood-group')
    .flatMap((group) => sectionLines(group).map(({ text }) => text));
  const allergies = keyInformation.find(({ section }) => section === 'allergies');
  const allergyLinks = linksToOpen(allergies, displayContext, records);
  // Extracts stand in for the unopened documents, so only the banner mentions them.
  const readingGap = gap === 'unopened' ? null : gap;
  const view = {
    held: new Set(
      keyInformation.flatMap(({ items }) =>
        items.flatMap(({ entries }) => entries.map(({ resource }) => resource)),
      ),
    ),
    banner: {
      ...banner,
      gap: readingGap ?? (shareGapOf('allergies', displayContext) ? 'unshared' : gap),
      bloodGroup,
      ...(allergyLinks && { toOpen: allergyLinks }),
    },
    sections: keyInformation.map((group) => {
      const tables = quoteViews(group, displayContext, ids, allergies);
      // A row shows its own stop, so the warnings are needed only for a quote without rows.
      const lines = sectionLines(tables.every(Boolean) ? { ...group, stopLines: [] } : group).map(
        ({ resource, ...line }) => {
          const table = line.kind === 'quote' && tables.shift();
          const item = group.items.find((one) => one.resource === resource);
          const entryKind = item && openEntryKind(item.resource, item.display, displayContext);
          const correction = group.items
            .flatMap((one) => (one.medicine && one.corrections) ?? [])
            .find((one) => one.resource === resource);
          const stated = correction ? correctedMedicineLine(correction) : item?.medicine;
          const medicine =
            stated && item && group.section !== 'drugs-ended'
              ? withAllergyMark(stated, item.display.statement, allergies)
              : stated;
          return {
            ...line,
            ...(table && { table }),
            ...(medicine && { medicine }),
            ...(entryKind && group.section !== 'drugs-ended' && { entryKind }),
            ...(item &&
              item.entries.length > 1 && {
                merged: item.entries.flatMap((one) => ids.get(one.resource) ?? []),
              }),
            record: (resource && ids.get(storedResourceOf(resource))) ?? '',
            isItem: line.kind === 'entry' || line.kind === 'quote',
          };
        },
      );
      const isList = group.section.startsWith('drugs') && group.section !== 'drugs-ended';
      const listed = group.items.flatMap(({ entries }) =>
        entries.flatMap(({ resource }) => ids.get(resource) ?? []),
      );
      // A gap replaces the "none" and "no information" statements. Counts are shown in either case.
      const isBlank = group.absence !== null && !lines.some(({ isItem }) => isItem);
      const shareGap = shareGapOf(group.section, displayContext);
      const toOpen = group === allergies ? allergyLinks : linksToOpen(group, displayContext, records);
      return {
        section: group.section,
        lines,
        gap: isBlank ? (readingGap ?? shareGap ?? null) : null,
        ...(shareGap !== undefined && { isPartial: shareGap !== null }),
        ...(toOpen && { toOpen }),
        ...(isList && { records: listed }),
      };
    }),
  };
  const card = view.sections.find(({ section }) => section === 'allergies');
  const allergyEntries = card && entriesInBanner(banner, card);
  return allergyEntries ? { ...view, banner: { ...view.banner, allergyEntries } } : view;
}
