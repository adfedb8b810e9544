/** Reads a chart's key information: allergies, medicines, conditions and whatever else a doctor needs first. */
import {
  attributedLinePhrase,
  buildKeyInformation,
  KEY_INFORMATION_CATEGORIES,
  readerMessages,
  renderPhraseInline,
  sectionLines,
  storedResourceOf,
  type KeyInformationGroup,
  type KeyInformationSectionId,
} from '#client/clinical';
import { readKeyRecords } from '../reading/checkpoint/checked-reading.ts';
import { KEY_INFORMATION_QUERY, type KeyRecords } from '../reading/checkpoint/key-records.ts';
import { isOwner } from '../records/patient/owner-resource.ts';
import { withView } from '../network/ledger/proven-view.ts';
import type { CallOptions } from '../network/transport/call-options.ts';
import type { ChartContext } from '../reading/entries/context.ts';
import { readEmergency } from '../reading/entries/emergency-reading.ts';
import { entriesOf, type ChartEntry } from '../reading/entries/entry.ts';
import { completenessOf, type ChartGap, type Completeness } from '../reading/entries/gaps.ts';
import type { Reading } from '../reading/entries/read-current.ts';
import { loadErasure } from './erase/load.ts';
import type { RemovedEntry } from './removed.ts';
import { buildDisplayContext } from '../records/store/versions.ts';

/** The options of `chart.keyInformation`. */
export interface KeyInformationOptions extends CallOptions {
  /**
   * Opens every source record instead of relying on the chart's checkpoint. A checkpoint that disagrees is
   * then ignored.
   */
  readonly isWhole?: boolean;
}

/** One section of the key information, such as `allergies`, `drugs` or `conditions`. */
export interface KeyInformationSection {
  readonly id: KeyInformationSectionId;
  /** The section in English as the pages show it on this device today, with authors, quotes from documents and warnings. */
  readonly lines: readonly string[];
  /** The entries from which the lines were built. Quotes from documents have no entries. */
  readonly entries: readonly ChartEntry[];
}

/** A clinician's confirmation of the medication list. */
export interface MedicationConfirmation extends Pick<ChartEntry, 'author' | 'timeMs'> {
  /** The entries that were added, changed, stopped or corrected since the confirmation. */
  readonly changed: readonly ChartEntry[];
  /** How many confirmed entries were erased or marked as entered in error since. */
  readonly goneCount: number;
}

/** The result of `chart.keyInformation`. */
export interface KeyInformation extends Completeness {
  /** The allergies, conditions and drugs, and every other non-empty section, most urgent first. */
  readonly sections: readonly KeyInformationSection[];
  /** Who last confirmed the medication list, and what has changed since. Absent if nobody has. */
  readonly confirmation?: MedicationConfirmation;
  /** The clinicians' entries that were erased; see `Chart.removedEntries`. Absent if there are none, and in an emergency. */
  readonly removed?: readonly RemovedEntry[];
  /**
   * The author of the checkpoint that this result relies on, and the time that it covers. Absent if all
   * sources were opened.
   */
  readonly checkpoint?: { readonly author: Uint8Array; readonly timeMs: number };
}

const UNOPENED_REASONS: readonly ChartGap['reason'][] = ['unavailable', 'unreadable', 'replaced'];

/** A record that did not open may contradict any "none". */
const withUnknownAbsence = (group: KeyInformationGroup): KeyInformationGroup => ({
  ...group,
  absence: group.absence && { ...group.absence, text: 'unknown: some entries are not available to you' },
});

/** See `Chart.keyInformation`. */
export async function readKeyInformation(
  context: ChartContext,
  { isWhole = false, ...given }: KeyInformationOptions,
): Promise<{ information: KeyInformation; isCheckpointDue: boolean }> {
  const { client, records: chart, emergency, now } = context;
  const options = withView(given);
  const reading: Reading & Partial<KeyRecords> = emergency
    ? await readEmergency(client, emergency, options)
    : await readKeyRecords(chart, { isWhole }, options);
  const { records, missing, urls, history, checkpoint, isCheckpointDue = false } = reading;
  // Repeat the search so that it throws `no-access` if the caller may read none of these categories.
  // Otherwise a program would get an empty result.
  if (!emergency && records.length === 0 && checkpoint === undefined)
    await chart.source.search(KEY_INFORMATION_QUERY, options);
  const patient = await chart.source.patient(options);
  const entries = await entriesOf(context, records, options);
  const owner = [...entries.keys()].find((resource) => isOwner(resource, patient));
  const share = await chart.share?.lists(missing, options);
  const groups = buildKeyInformation(
    buildDisplayContext(records, owner, {
      nowMs: now(),
      calendar: 'reader',
      history,
      share,
      ...(urls && { urls }),
    }),
  );
  const entriesIn = (items: KeyInformationGroup['items']): ChartEntry[] => [
    ...new Set(
      items.flatMap((item) =>
        item.entries.flatMap(({ resource }) => entries.get(storedResourceOf(resource)) ?? []),
      ),
    ),
  ];
  const words = readerMessages();
  // A share's lists already account for the records that did not open.
  const isCut = !share && missing.some(({ reason }) => UNOPENED_REASONS.includes(reason));
  const sections = groups.map((group) => ({
    id: group.section,
    lines: sectionLines(isCut ? withUnknownAbsence(group) : group).map((line) =>
      renderPhraseInline(attributedLinePhrase(line), words),
    ),
    entries: entriesIn(group.items),
  }));
  const confirmed = groups.find(({ section }) => section === 'drugs')?.confirmation;
  const confirmation = confirmed && {
    author: entries.get(confirmed.resource)?.author,
    timeMs: confirmed.timeMs,
    changed: entriesIn(confirmed.changed),
    goneCount: confirmed.goneCount,
  };
  const hasErasures = !emergency && client.records.hasErasures(patient);
  const removed = hasErasures
    ? (await (await loadErasure()).readRemovedEntries(context, {}, options)).entries
    : [];
  const unshared = (await chart.share?.gapsFor({ categories: KEY_INFORMATION_CATEGORIES }, options)) ?? [];
  const information = {
    sections,
    ...(confirmation && { confirmation }),
    ...(removed.length > 0 && { removed }),
    ...(checkpoint && { checkpoint: { author: checkpoint.author, timeMs: checkpoint.timeMs } }),
    ...completenessOf(missing, unshared),
  };
  return { information, isCheckpointDue };
}
