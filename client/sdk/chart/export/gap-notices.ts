/**
 * The notices with which a Bundle or NDJSON says that a list may have more than its exporter can read. They have the form
 * of an extract's notice, so an account that imports the file does not say "none known".
 */
import { utf8 } from '#crypto';
import {
  buildKeyInformation,
  createRecordContext,
  EXTRACT_CATEGORIES,
  extractResource,
  type Extract,
  type RecordContext,
  type Resource,
} from '#client/clinical';

const LIST_NAMES: Readonly<Record<Extract['section'], string>> = {
  directives: 'directives',
  allergies: 'allergies',
  alerts: 'alerts',
  conditions: 'conditions',
  drugs: 'medicines',
};

/**
 * Builds a notice for each section that is incomplete, or whose "none" the exporter cannot vouch for.
 * @param resources the exported lists, documents and extracts
 */
export function gapNotices(
  resources: readonly Resource[],
  lists: NonNullable<RecordContext['share']>,
  nowMs: number,
): Uint8Array[] {
  const groupsWith = (share: RecordContext['share']) =>
    buildKeyInformation(createRecordContext(resources, { nowMs, calendar: 'everywhere', share }));
  const shown = groupsWith(lists);
  return groupsWith(undefined).flatMap(({ section, absence }) => {
    if (!isListSection(section)) return [];
    const isDoubted = absence?.kind !== shown.find((one) => one.section === section)?.absence?.kind;
    if (!isDoubted && !lists.incomplete.includes(EXTRACT_CATEGORIES[section])) return [];
    const date = new Date(nowMs).toISOString().slice(0, 10);
    const { relatesTo: _, ...notice } = extractResource({ section, sources: [], parts: [], date }, []);
    return utf8(JSON.stringify({ ...notice, title: `The shared ${LIST_NAMES[section]} may be incomplete` }));
  });
}

const isListSection = (section: string): section is Extract['section'] => section in LIST_NAMES;
