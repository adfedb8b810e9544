/** Makes an exported summary agree with its reader's key information, which has sources that an export leaves out. */
import {
  authorshipOf,
  buildKeyInformation,
  KEY_INFORMATION_CATEGORIES,
  LIST_CATEGORIES,
  type KeyInformationGroup,
  type RecordContext,
  type Resource,
  type SummaryInit,
} from '#client/clinical';
import type { KeyRecords } from '../../reading/checkpoint/key-records.ts';
import {
  buildDisplayContext,
  parseRecordResource,
  type RecordContent,
} from '../../records/store/versions.ts';
import type { ExportScope } from './select.ts';

type Lists = RecordContext['share'];

/** The first word of the ids of the sections that show each list. */
const SECTIONS_OF_LIST: Readonly<Record<string, string>> = {
  allergy: 'allergies',
  medication: 'drugs',
  condition: 'conditions',
};

/** Whether a scope may leave out key information. A current allergy can be filed under any month. */
export const isNarrowed = ({ months, categories }: ExportScope): boolean =>
  months !== undefined ||
  KEY_INFORMATION_CATEGORIES.some((name) => categories?.some((one) => one === name) === false);

/** Completes a summary's Patient from a share's covering letter, since the share may not include her details. */
export function withPatientDetails<T extends Pick<SummaryInit, 'patient' | 'entries'>>(
  content: T,
  details: Resource,
): T {
  const { fullUrl, resource } = content.patient;
  const patient = { fullUrl, resource: { ...details, ...resource } };
  return {
    ...content,
    patient,
    entries: content.entries.map((one) => (one.fullUrl === fullUrl ? patient : one)),
  };
}

/** The extracts and the entries of the emergency summary, through which a reader sees what he cannot open. */
export function quotesIn({ records, urls }: KeyRecords): RecordContent[] {
  const urlOf = new Map<unknown, string>([...(urls ?? [])].map(([url, resource]) => [resource, url]));
  return records
    .filter((record): boolean => 'quotedAuthorship' in record)
    .map((record) => {
      const fullUrl = urlOf.get(parseRecordResource(record));
      return fullUrl ? { ...record, origin: { ...record.origin, fullUrl } } : record;
    });
}

/**
 * The lists that an export narrowed by its scope or its reader's keys can vouch for. A letter or the problem list may
 * state an allergy too, so a list is incomplete unless the export has all that the key information shows for it.
 * @param reading the reader's key information; without it no list is complete
 * @param exported the hex ids of the exported entries
 */
export function narrowedLists(
  { months, categories }: ExportScope,
  share: Lists,
  reading: KeyRecords | undefined,
  exported: ReadonlySet<string | undefined>,
  nowMs: number,
): NonNullable<Lists> {
  const groups = reading && groupsOf(reading, nowMs);
  const isWhole = (list: string): boolean =>
    share?.incomplete.includes(list) !== true &&
    groups
      ?.filter(({ section }) => section.split('-')[0] === SECTIONS_OF_LIST[list] && section !== 'drugs-ended')
      .flatMap(sourcesOf)
      .every((source) => exported.has(authorshipOf(source)?.record)) === true;
  const shared = (share?.shared ?? LIST_CATEGORIES).filter(
    (name) => categories?.some((one) => one === name) ?? true,
  );
  const incomplete = shared.filter((list) => !isWhole(list));
  const readsConditions = share?.shared.includes('condition') ?? true;
  return {
    ...share,
    shared,
    incomplete,
    readsConditions,
    hasGaps: months !== undefined || share?.hasGaps === true,
  };
}

/** The sections for which the key information shows something that an export lacks, such as a letter's directive. */
export const sectionsBeyond = (
  reading: KeyRecords,
  exported: ReadonlySet<string | undefined>,
  nowMs: number,
): string[] =>
  groupsOf(reading, nowMs)
    .filter((group) => sourcesOf(group).some((source) => !exported.has(authorshipOf(source)?.record)))
    .map(({ section }) => section);

const groupsOf = ({ records, history }: KeyRecords, nowMs: number): KeyInformationGroup[] =>
  buildKeyInformation(buildDisplayContext(records, undefined, { nowMs, calendar: 'everywhere', history }));

const sourcesOf = ({ items, quotes, omitted }: KeyInformationGroup): Resource[] => [
  ...[...items.flatMap(({ entries }) => entries), ...quotes].map(({ resource }) => resource),
  ...omitted.flatMap(({ reason, resource }) =>
    resource && ['unreadable', 'unread-document', 'not-shared'].includes(reason) ? resource : [],
  ),
];
