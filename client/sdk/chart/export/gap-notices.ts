/**
 * The notices with which a Bundle or NDJSON says that a list may have more than its exporter can read. They have the form
 * of an extract's notice, so an account that imports the file does not say "none known".
 */
import {
  buildKeyInformation,
  completeExtract,
  createRecordContext,
  EXTRACT_CATEGORIES,
  extractResource,
  type Extract,
  type RecordContext,
  type Resource,
} from '#client/clinical';

/** The lists that an export can vouch for. */
export type ExportedLists = NonNullable<RecordContext['share']> & {
  /** The sections that are known to lack something. The export may have nothing else for them. */
  readonly lacking?: readonly string[];
};

/**
 * Builds a notice for each section that is incomplete, or whose "none" the exporter cannot vouch for.
 * @param resources the exported lists, documents and extracts
 */
export function gapNotices(
  resources: readonly Resource[],
  lists: ExportedLists,
  patient: string | undefined,
  nowMs: number,
): Uint8Array[] {
  const groupsWith = (share: RecordContext['share']) =>
    buildKeyInformation(createRecordContext(resources, { nowMs, calendar: 'everywhere', share }));
  const shown = groupsWith(lists);
  const whole = groupsWith(undefined);
  const isLacking = (section: Extract['section']): boolean => {
    const group = whole.find((one) => one.section === section);
    if (group === undefined) return false;
    const isDoubted = group.absence?.kind !== shown.find((one) => one.section === section)?.absence?.kind;
    return isDoubted || lists.incomplete.includes(EXTRACT_CATEGORIES[section]);
  };
  return (Object.keys(EXTRACT_CATEGORIES) as Extract['section'][])
    .filter((section) => isLacking(section) || lists.lacking?.includes(section))
    .flatMap((section) => {
      const { relatesTo: _, ...notice } = extractResource({ section, sources: [], parts: [] }, []);
      return completeExtract(notice, patient, nowMs) ?? [];
    });
}
