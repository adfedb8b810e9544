/** Reads and writes the allergies, conditions and medicines that people enter by hand. */

import { toHex } from '#crypto';
import {
  buildDisplayContext,
  ClientError,
  parseRecordResource,
  type OpenedRecord,
  type SubmissionKey,
} from '#client/sdk';
import {
  allergenNames,
  buildKeyInformation,
  createRecordContext,
  isPictureNotice,
  chartEntryResource,
  drugPhrase,
  encodeResource,
  ENGLISH_DISPLAY_MESSAGES,
  keyInformationResource,
  mayBeWithheld,
  parseResource,
  renderPhraseInline,
  sectionLines,
  type KeyInformationGroup,
  type RecordContext,
  toKeyInformationEntry,
  type Authored,
  type ChartEntry,
  type KeyInformationEntry,
  type Phrase,
  type Resource,
} from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf, patientReference, type ChartAccess } from '../record/chart-access.ts';
import {
  saveOrQueue,
  toWriteResult,
  type FormInput,
  type FormResult,
  type WriteResult,
} from '../record/write-records.ts';
import { pendingResources } from '../record/outbox.ts';
import { recordById } from '../record/find-and-open.ts';
import { keyInformationRecords, loadKeyInformation } from '../record/key-information.ts';
import { patientIdentity } from '../record/patient-identity.ts';
import {
  isClinician,
  newEntryAccess,
  requireFormAccess,
  requireWriteAccess,
  type ChartRef,
  type RecordLocator,
} from '../record/resolve-access.ts';
import { quoteViews } from '../record/quote-view.ts';
import { upkeepEnded } from '../rpc/screen-views.ts';

/** `record` is the entry to correct; empty for a new one. */
export interface SaveEntryInput extends RecordLocator, FormInput {
  entry: KeyInformationEntry;
}

export async function readEntry(context: WorkerContext, input: RecordLocator): Promise<KeyInformationEntry> {
  const chart = await requireFormAccess(context, input);
  const record = await recordById(chart, input.record);
  const entry = toKeyInformationEntry(openedResource(record));
  if (entry === undefined) throw new ClientError('not-found', { what: 'entry' });
  return { ...entry, name: (await referencedDrug(chart, record)) || entry.name };
}

/** The name and strength of the Medication that an entry refers to, or ''. */
async function referencedDrug(chart: ChartAccess, record: OpenedRecord): Promise<string> {
  const resource = parseRecordResource(record);
  if (resource?.['medicationReference'] === undefined) return '';
  const { records } = await keyInformationRecords(chart);
  const drug = drugPhrase(resource, buildDisplayContext([...new Set([...records, record])], undefined));
  return renderPhraseInline(drug, ENGLISH_DISPLAY_MESSAGES);
}

export const openedResource = ({ resource }: OpenedRecord): Resource => parseResource(resource);

const SECTIONS = { allergy: 'allergies', condition: 'conditions', drug: 'drugs' } as const;

/** Whether the record has entries of this kind, in which case "none known" cannot be entered. */
export async function hasEntries(
  context: WorkerContext,
  { patient, kind }: { patient: string; kind: KeyInformationEntry['kind'] },
): Promise<boolean> {
  const { sections } = await loadKeyInformation(await requireWriteAccess(context, patient));
  const found = sections.find(({ section }) => section === SECTIONS[kind]);
  const hasOpenDrugs = sections.some(
    ({ section }) => section === 'drugs-paused' || section === 'drugs-disputed',
  );
  if (kind === 'drug' && hasOpenDrugs) return true;
  return found === undefined || found.gap !== null || found.lines.some((line) => line.kind === 'entry');
}

/** The allergies and medicines that the medicine form checks a name against. */
export interface AllergenList {
  /** `names` is empty for a text quoted from a document, which is compared as a whole. */
  allergies: { text: Phrase; names: string[] }[];
  /** The medicines that have not ended, with the hex ids of their entries. */
  medicines: { name: Phrase; dose: Phrase; records: string[] }[];
  /** The names of the medicines that documents give as current. */
  quoted: string[];
  /** False if some allergies could not be found or read. */
  isComplete: boolean;
  /** Set if the only doubt is an unread picture outside the share. */
  lacksOnlyPictures?: true;
}

export async function listAllergens(context: WorkerContext, input: ChartRef): Promise<AllergenList> {
  const chart = await requireFormAccess(context, input);
  const { records, complete, missing } = await keyInformationRecords(chart);
  const share = await chartOf(chart).records.share?.lists(missing, chart.options);
  const displayContext = buildDisplayContext(records, await patientIdentity(chart, records), {
    calendar: 'reader',
  });
  const groups = buildKeyInformation(displayContext);
  // Include allergies that are still queued in the outbox.
  const queued = await pendingResources(chart).catch(() => undefined);
  const pending = buildKeyInformation(
    createRecordContext(queued ?? [], { nowMs: Date.now(), calendar: 'reader' }),
  );
  const found = [...groups, ...pending].filter(
    ({ section }) => section === 'allergies' || section === 'alerts',
  );
  const ids = new Map(records.map((record) => [parseRecordResource(record), toHex(record.hit.recordId)]));
  const hasLists =
    queued !== undefined &&
    (share ? hasSafetyLists(share, groups) : complete) &&
    found.every(({ omitted }) => omitted.every(({ reason }) => reason !== 'unreadable'));
  const lacksDocuments = share !== undefined && found.some(hasUnsharedDocument);
  return {
    medicines: [...groups, ...pending]
      .flatMap(({ section, items }) =>
        section.startsWith('drugs') && section !== 'drugs-ended' ? items : [],
      )
      .map(({ display, entries }) => ({
        name: display.statement,
        dose: display.value,
        records: entries.flatMap(({ resource }) => ids.get(resource) ?? []),
      })),
    quoted: groups
      .filter(({ section }) => section === 'drugs-quoted')
      .flatMap((group) => quoteViews(group, displayContext, ids))
      .flatMap((view) => view?.rows.flatMap(({ taken }) => taken ?? []) ?? []),
    allergies: found.flatMap((group) => [
      ...group.items.map(({ text, entries }) => ({
        text,
        names: entries.flatMap(({ resource }) => allergenNames(resource)),
      })),
      ...sectionLines(group).flatMap(({ kind, text }) => (kind === 'quote' ? { text, names: [] } : [])),
    ]),
    isComplete: hasLists && !lacksDocuments,
    ...(hasLists && lacksDocuments && { lacksOnlyPictures: true }),
  };
}

const hasUnsharedDocument = ({ omitted }: KeyInformationGroup): boolean =>
  omitted.some(({ reason }) => reason === 'not-shared');

/** Whether a share has every allergy, alert and medicine, except for allergies in pictures. */
const hasSafetyLists = (
  share: NonNullable<RecordContext['share']>,
  groups: readonly KeyInformationGroup[],
): boolean =>
  !share.hasGaps &&
  ['allergy', 'medication'].every(
    (list) => !share.incomplete.includes(list) && !mayBeWithheld(list, share),
  ) &&
  groups.every(
    ({ section, omitted }) =>
      section === 'conditions' ||
      omitted.every(({ reason, resource }) => reason !== 'not-shared' || isPictureNotice(resource)),
  );

export const authorship = (context: WorkerContext, chart: ChartAccess) => ({
  id: crypto.randomUUID(),
  subject: patientReference(chart),
  author: toHex(chart.client.keys.id),
  isProfessional: isClinician(context),
  now: new Date().toISOString(),
});

/** Saves a laboratory result, a vaccination, a blood group, a part of the history or a next of kin. */
export async function addChartEntry(
  context: WorkerContext,
  input: FormInput & { patient: string; entry: ChartEntry; isAlsoCondition?: boolean },
): Promise<FormResult> {
  const { patient, entry } = input;
  const chart = newEntryAccess(context, patient);
  const resources = [chartEntryResource(entry, authorship(context, chart))];
  if (entry.kind === 'operation' && input.isAlsoCondition) {
    const blank = { detail: '', severity: '', note: '', isOver: false, isNone: false } as const;
    const condition = { ...blank, kind: 'condition', name: entry.name, since: entry.date } as const;
    resources.push(keyInformationResource(condition, authorship(context, chart)));
  }
  return await saveOrQueue(chart, input, { resources });
}

export async function saveEntry(context: WorkerContext, input: SaveEntryInput): Promise<FormResult> {
  const chart =
    input.record === '' ? newEntryAccess(context, input.patient) : await requireFormAccess(context, input);
  const by = authorship(context, chart);
  if (input.record !== '') {
    const before = await recordById(chart, input.record);
    const stored = openedResource(before);
    // A name that is left as the form showed it keeps its Medication.
    const isSameDrug = input.entry.name !== '' && input.entry.name === (await referencedDrug(chart, before));
    const name = isSameDrug ? (toKeyInformationEntry(stored)?.name ?? '') : input.entry.name;
    const resource = keyInformationResource({ ...input.entry, name }, by, stored);
    return replaceRecord(chart, before, resource, { key: input.submission, input: input.entry });
  }
  // `encodeResource` validates the resource against the schema of its type.
  const bytes = encodeResource(keyInformationResource(input.entry, by) as unknown as Authored<'Condition'>);
  return await saveOrQueue(chart, input, { resources: [parseResource(bytes)] });
}

/** Keeps the copy of an undone merge as the patient's own. Any new version by a doctor does that. */
export async function keepCopy(
  context: WorkerContext,
  input: RecordLocator & FormInput,
): Promise<WriteResult> {
  const chart = await requireFormAccess(context, input);
  const before = await recordById(chart, input.record);
  return replaceRecord(chart, before, openedResource(before), { key: input.submission, input: 'kept' });
}

export async function replaceRecord(
  chart: ChartAccess,
  before: OpenedRecord,
  resource: Resource,
  act: SubmissionKey,
): Promise<WriteResult> {
  return toWriteResult(await chartOf(chart).update(before.hit, resource, { ...chart.options, ...act }));
}

/** Whether the latest entry is still missing from the patient's emergency summary. */
export async function isSummaryOutdated(
  context: WorkerContext,
  input: { patient: string },
): Promise<boolean> {
  const { client, patient, options } = await requireWriteAccess(context, input.patient);
  await upkeepEnded(client);
  return (await client.emergencies.summaryStatus(patient, options)) === 'behind';
}
