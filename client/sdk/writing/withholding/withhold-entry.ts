/** A person's decision to keep an entry out of shares, or to let it back in. Loaded on demand. */
import { fromHex, toHex } from '#crypto';
import { STATE, stateKeys, withholds } from '#consensus/ledger';
import { withholdingOf } from '#client/clinical';
import { ClientError, errorFor } from '#node/api';
import { patientToChange, type ChartContext } from '../../reading/entries/context.ts';
import { entriesOf, type ChartEntry } from '../../reading/entries/entry.ts';
import { readChains } from '../../reading/entries/entry-copies.ts';
import { completenessOf, type Completeness } from '../../reading/entries/gaps.ts';
import { findReadingCopies } from '../../reading/entries/reading-copies.ts';
import { currentRecords } from '../../records/store/versions.ts';
import { updateExtracts } from '../../reading/extracts/update-extracts.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import { isWithheld, setMarks } from '../../records/marks/marks.ts';
import { readLineMarks, setLineMarks } from '../../records/marks/line-marks.ts';
import { isText, LineChange } from './line-change.ts';
import { markSummaries, withholdQuotes } from './quotes.ts';
import { idOf, isEvidence, RelatedRecords, resourceOf, type Reach, type Related } from './related-records.ts';
import { markEvidence } from './repair.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { ProvenView } from '../../network/ledger/proven-view.ts';

/**
 * The options of `chart.withhold` and `chart.stopWithholding`.
 *
 * Both calls return the `entries` that they apply to. These include later corrections and imports, a report's
 * results and images, a Medication or a Specimen that no shared entry uses, and the HL7 reports, extracts and emergency summaries that
 * repeat the entry. Every write withholds two kinds of record by itself: an entry that is labelled `R` or
 * `V`, or comes from a Bundle, document or message that is; and an HL7 original or a table's unread columns.
 * The second kind makes a delegate's search incomplete only if it has an allergy that could not be converted.
 */
export interface WithholdOptions extends Omit<CallOptions, 'known'> {
  /** Changes nothing, and returns what the call would do. */
  readonly dryRun?: boolean;
  /**
   * Applies to the entry's whole line of the key information: every entry of that name, and the summaries
   * that list one of them. While the line is withheld, later ones follow it. A summary returns only when it
   * lists nothing withheld. An entry that its source restricts does not return with the line.
   */
  readonly withLine?: boolean;
  /** Makes `withhold` search the chart's text for `mentions`, as `fullText: true` does. */
  readonly withMentions?: boolean;
}

/** What `chart.withhold` or `chart.stopWithholding` applied to. Unless it is `complete`, a copy may have been missed. */
export interface WithholdResult extends Completeness {
  /** The entry and those that go with it, such as a report's results or the prescription that a stop ends. */
  readonly entries: readonly ChartEntry[];
  /** The number of a device's further readings that go with them, because they share a record with the entry's. */
  readonly otherReadings?: number;
  /** With `withLine`: the summaries and letters among `entries` that go with the line. Their other entries are not affected. */
  readonly documents?: readonly ChartEntry[];
  /** With `withLine`: the summaries and letters that stay withheld although the line returns. */
  readonly kept?: readonly ChartEntry[];
  /**
   * With `withMentions`: up to 64 other entries that have the entry's name or code and stay shared, such as a medicine with
   * its reason. Unless the list is `complete`, some records were not searched. A synonym can be missed in any case.
   */
  readonly mentions?: Completeness & { readonly entries: readonly ChartEntry[] };
  /** The ids of all their versions and files. @internal */
  readonly records: readonly Uint8Array[];
}

/** The number of times that marking is repeated for corrections that were written meanwhile. */
const ATTEMPTS_MAX = 4;

/** See `Chart.withhold`. */
export async function markEntry(
  context: ChartContext,
  id: Uint8Array,
  mark: 'chosen' | 'lifted',
  { dryRun = false, withLine = false, ...given }: WithholdOptions,
): Promise<WithholdResult> {
  // Each mark empties this view, so the searches that follow it see every earlier write.
  const options: CallOptions = { ...given, known: new ProvenView() };
  const { client, records: chart } = context;
  const patient = await patientToChange(context, options);
  const [marks, { acts, grounds }] = await Promise.all([
    client.records.marks({ patient }, options),
    client.care.standing(patient, options),
  ]);
  if (!marks.isInForce) throw errorFor('withholding-needs-vote');
  if (!acts.has('share'))
    throw errorFor('not-permitted', { what: 'only the patient, a guardian or a doctor can do this' });
  const isPatient = grounds.includes('patient') || grounds.includes('guardian');
  const related = new RelatedRecords(chart, marks, options);
  const entry = await chart.get(id, options);
  const line = withLine
    ? new LineChange(related, entry, await readLineMarks(client, patient, options))
    : undefined;
  const { originals, otherReadings, ...own } = await collect(related, entry, mark === 'lifted', line);
  const survey = (some: readonly Uint8Array[]): Promise<Survey> =>
    surveyMarks(context, { patient, ids: some, mark, isPatient }, options);
  const plan = await (mark === 'chosen'
    ? line?.withhold(own.records)
    : line?.lift(own.records, async (document) => (await survey(idsIn(document))).isReserved));
  const changed = [own, ...(plan?.documents ?? [])];
  const [records, ids] = [changed.flatMap((one) => one.records), changed.flatMap(idsIn)];
  const setLine = (some: readonly OpenedRecord[] | undefined, isTaken: boolean): Promise<void> =>
    setLineMarks(client, { patient, records: some?.map(({ hit }) => hit.recordId) ?? [], isTaken }, options);
  let found = await survey(ids);
  const isLiftedByDoctor = mark === 'lifted' && !isPatient;
  if (found.isReserved || (isLiftedByDoctor && (await wasReserved(context, records, options))))
    throw errorFor('withheld-by-patient');
  if (!dryRun) {
    // The line marks come first and go last, so that a repeated call can tell why a summary is withheld.
    await setLine(plan?.taken, true);
    if (mark === 'chosen') await setLine(plan?.released, false);
    // The extracts go first, so that an entry never counts as withheld while a colleague still reads it there.
    // A failure must not delay the mark, and is thrown by the second attempt.
    const areReplaced =
      mark === 'chosen' &&
      (await updateExtracts(context, unlogged(options), { withheld: found.all }).then(
        () => true,
        tolerateFailure(options),
      ));
    for (let attempt = 0; found.due.length > 0; attempt += 1) {
      if (attempt === ATTEMPTS_MAX) throw new ClientError('contended', { what: 'marks' });
      await setMarks(client, { patient, records: found.due, mark }, options);
      found = await survey(ids);
    }
    if (mark === 'chosen') {
      await markEvidence(client, marks, originals, options);
      await withholdQuotes(context, records, options, related.finder.gaps);
    } else {
      await setLine(plan?.released, false);
      const summaries = await survey(await markSummaries(context, options));
      if (!summaries.isReserved) await setMarks(client, { patient, records: summaries.due, mark }, options);
    }
    if (!areReplaced) await updateExtracts(context, unlogged(options));
  }
  const current = async (some: readonly OpenedRecord[]): Promise<ChartEntry[]> => [
    ...(await entriesOf(context, currentRecords(some), options)).values(),
  ];
  const beside = isText(entry) ? records.slice(own.records.length) : records;
  return {
    entries: await current(records),
    ...(plan && {
      documents: await current(beside.filter(isText)),
      kept: await current(plan.kept.flatMap((one) => one.records)),
    }),
    records: found.all,
    ...(otherReadings > 0 && { otherReadings }),
    ...completenessOf(related.finder.gaps),
  };
}

const idsIn = ({ records, files }: Related): Uint8Array[] => [
  ...files.map(({ id }) => id),
  ...records.map(({ hit }) => hit.recordId),
];

const isLabelled = (record: OpenedRecord): boolean => withholdingOf(resourceOf(record)) === 'restricted';

/** Adds the HL7 reports that repeat the entry. Their other results stay as they are, and so do the original messages. */
async function collect(
  related: RelatedRecords,
  entry: OpenedRecord,
  isLifting: boolean,
  line: LineChange | undefined,
): Promise<Related & { originals: OpenedRecord[]; otherReadings: number }> {
  const { finder, marks } = related;
  const reach: Reach = {
    isLifting,
    also: async (some) => [
      ...(await (isLifting ? related.endings(some) : related.ended(some))),
      ...((await line?.beside(some, isLifting)) ?? []),
    ],
  };
  let own = await related.collect([entry], reach);
  const labelled = isLifting ? own.records.filter(isLabelled) : [];
  if (labelled.length > 0 && !isLabelled(entry)) {
    // A person who lifts her own choice about a report has not answered the label of one of its results.
    const staying = new Set((await related.withVersions(labelled)).map(idOf));
    own = await related.collect([entry], {
      ...reach,
      takesPart: (report, part) => staying.has(idOf(report)) || !staying.has(idOf(part)),
    });
  }
  const ids = new Set(own.records.map(idOf));
  const copies = new Set((await finder.originals(own.records, true)).map(({ id }) => toHex(id)));
  const opened = copies.size === 0 ? [] : await related.open((id) => copies.has(id) && !ids.has(id));
  const reports: OpenedRecord[] = [];
  for (const report of opened.filter((one) => !isEvidence(one))) {
    const results = isLifting ? await related.parts([report]) : [];
    if (results.every((one) => ids.has(idOf(one)) || !isWithheld(marks, one.hit.recordId)))
      reports.push(report);
  }
  // A day's record stays out while another of its segments does.
  const readings = await findReadingCopies(
    finder,
    own.records,
    (hit) => isLifting && isWithheld(marks, hit.recordId),
  );
  return {
    records: [...own.records, ...reports, ...readings.records.filter((one) => !ids.has(idOf(one)))],
    otherReadings: readings.otherReadings,
    files: [...own.files, ...(await finder.files(reports))],
    originals: opened.filter(isEvidence),
  };
}

/** Whether the patient withheld the original of a copy. The ledger knows the copy's mark only as the merging doctor's. */
const wasReserved = (
  { client }: ChartContext,
  records: readonly OpenedRecord[],
  options: CallOptions,
): Promise<boolean> =>
  followState(
    client,
    (get) =>
      records
        .flatMap(({ origin }) => origin?.copy ?? [])
        .some(
          ({ patient, record }) =>
            STATE.mark.read(get, fromHex(patient), fromHex(patient), fromHex(record))?.isByPatient,
        ),
    options,
  );

interface Survey {
  /** The records with all their versions on the ledger. */
  readonly all: readonly Uint8Array[];
  /** Those that do not have the mark yet. */
  readonly due: readonly Uint8Array[];
  /** Whether only the patient or a guardian can lift one of the marks. */
  readonly isReserved: boolean;
}

async function surveyMarks(
  { client }: ChartContext,
  init: { patient: Uint8Array; ids: readonly Uint8Array[]; mark: 'chosen' | 'lifted'; isPatient: boolean },
  options: CallOptions,
): Promise<Survey> {
  const { patient, mark, isPatient } = init;
  const all = (await readChains(client, init.ids, options)).flatMap(({ id, erasedHeight }) =>
    erasedHeight === null ? [id] : [],
  );
  const { get } = await client.read(
    all.map((id) => stateKeys.mark(patient, patient, id)),
    options,
  );
  const stored = all.map((id) => ({ id, ...STATE.mark.read(get, patient, patient, id) }));
  const due = stored.filter((one) =>
    mark === 'lifted' ? withholds(one.mark) : one.mark !== mark || (isPatient && !one.isByPatient),
  );
  return {
    all,
    due: due.map(({ id }) => id),
    isReserved: !isPatient && due.some(({ isByPatient }) => isByPatient),
  };
}
