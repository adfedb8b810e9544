/**
 * Plans some messages on the part of a chart that they concern. A new order needs only the patient's details. The
 * part grows until it holds whatever the conversion has asked for.
 */
import { isHl7Original, isListEntry, withoutDescription, type Resource } from '#client/clinical';
import { Concern, type ChartDraft, type PatientMessage } from '#client/clinical/hl7';
import { editIn, isMaintainedHere, RecordSet, TERMS, type ChartNeed, type ChartView } from '#servers/fhir';
import { readMergedRecords } from '#client/sdk';
import { Hold } from './hold.ts';

/** A patient's resources by `Type/id`. */
export type StoredChart = ReadonlyMap<string, Resource>;

export type DraftOn = (resources: StoredChart) => ChartDraft;

/**
 * @param plan computes the changes through drafts, and is repeated whenever the part grows
 * @throws Hold if the chart is incomplete, and whatever `plan` throws on a sufficient part
 */
export async function planOnChart<T>(
  { repository, caller }: RecordSet,
  patient: string,
  messages: readonly PatientMessage[],
  plan: (stored: StoredChart, draftOn: DraftOn) => T,
): Promise<{ readonly stored: StoredChart; readonly planned: T }> {
  const records = new RecordSet(repository, caller);
  const concern = new Concern(messages);
  const terms = [...concern.numbers].map((one) => TERMS.identifier('DiagnosticReport', undefined, one));
  const [first, merged] = await Promise.all([
    records.chart(patient, concern.isWholeChart ? undefined : { terms }),
    readMergedRecords(
      repository.account.clientFor(patient),
      patient,
      caller.signal ? { signal: caller.signal } : {},
    ),
  ]);
  const duplicates = merged.map((id) => `Patient/${id}`);
  for (let chart = first; ;) {
    // Without the earlier versions, a late result could replace its own correction.
    if (!chart?.isComplete && !chart?.lacksOnlyReadings) throw new Hold('record-incomplete');
    const stored = new Map(
      [...chart.byKey].map(([key, { resource }]) => [key, withoutDescription(resource)]),
    );
    const opened = chart;
    const draftOn: DraftOn = (resources) => {
      const draft = concern.draft(`Patient/${patient}`, resources, duplicates);
      draft.editOf = (key) => editOf(records, opened, key);
      return draft;
    };
    const planned = Promise.resolve().then(() => plan(stored, draftOn));
    await planned.catch(() => undefined);
    chart = await records.chart(patient, needOf(opened, concern));
    if (chart === opened) return { stored, planned: await planned };
  }
}

/**
 * A doctor may correct a result under the server's own account, and only her edits of list entries are marked. The feed's
 * versions are told apart by the original that is written with them, or by their new time of issue.
 */
function editOf(records: RecordSet, { byKey }: ChartView, key: string): ReturnType<ChartDraft['editOf']> {
  const view = byKey.get(key);
  if (view === undefined || isListEntry(view.resource)) return view && editIn(records, view);
  const { versions } = view.kept;
  const isFromFeed = (i: number): boolean =>
    i === 0 ||
    versions[i]?.resource['issued'] !== versions[i - 1]?.resource['issued'] ||
    [...byKey.values()].some(
      ({ resource, kept }) =>
        kept.versions[0]?.hit?.height === versions[i]?.hit?.height && isHl7Original(resource),
    );
  return editIn(records, view, isFromFeed);
}

/** What the conversion may have missed in this part. Undefined if only the whole chart can tell. */
function needOf({ byKey }: ChartView, concern: Concern): ChartNeed | undefined {
  const reports = [...byKey.values()].filter(({ resource }) => concern.continues(resource));
  // An import may have stored a report long after its results.
  if (concern.isWholeChart || !reports.every(isMaintainedHere)) return undefined;
  const afterHeight = reports
    .flatMap(({ kept }) => kept.versions)
    .reduce((min, { hit }) => Math.min(min, ((hit?.refiled ?? hit)?.height ?? 0) - 1), Infinity);
  return {
    afterHeight,
    terms: [...concern.keys].map(TERMS.key),
    searches: [...concern.types].map((type) => ({ type, filters: [] })),
  };
}
