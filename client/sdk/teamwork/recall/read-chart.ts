/** Reads what a recall needs from one chart. It writes no audit line, so its caller must before it uses the findings. */
import {
  contactPointsOf,
  deathOf,
  findCondition,
  findQuotedCondition,
  textOf,
  type ConditionMatch,
  type CurrentValues,
  type RecordContext,
  type WantedCondition,
} from '#client/clinical';
import { withView } from '../../network/ledger/proven-view.ts';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { readKeyPart } from '../../reading/checkpoint/key-records.ts';
import { findListed } from '../../reading/checkpoint/lists.ts';
import { openingGaps } from '../../reading/entries/gaps.ts';
import { readTest } from '../../reading/measurements/read-test.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { buildDisplayContext, isReplaced } from '../../records/store/versions.ts';
import { ownerIn, patientNameIn, type PatientName } from '../teams/patient-name.ts';
import type { TeamworkClient } from '../teamwork-client.ts';

export interface ChartQuestion {
  readonly conditions: readonly WantedCondition[];
  readonly test: string;
  readonly unit: string | undefined;
  readonly nowMs: number;
}

export interface ChartFindings {
  /** The ids of the records that were opened. */
  readonly records: readonly Uint8Array[];
  readonly complete: boolean;
  readonly person: PatientName;
  /** Set for a living patient who has the condition, or may have it. */
  readonly match?: CurrentValues & {
    readonly phone: string;
    readonly condition: ConditionMatch;
    readonly mayHaveDied: boolean;
  };
}

const LETTERS = ['type:DocumentReference', 'type:Composition', 'type:Bundle'];

/** Opens the patient's details and diagnoses, and her results only if she has the condition. */
export async function readChart(
  client: TeamworkClient,
  patient: Uint8Array,
  { conditions, test, unit, nowMs }: ChartQuestion,
  given: CallOptions,
): Promise<ChartFindings> {
  const { records: chart } = client.chart({ patient });
  const options = withView({ ...unlogged(given), isBackground: true });
  const contextOf = (records: readonly OpenedRecord[], init = {}): RecordContext =>
    buildDisplayContext(records, ownerIn(records, patient), { nowMs, calendar: 'reader', ...init });
  const [diagnoses, identity] = await Promise.all([
    chart.find({ keywords: ['type:Condition'], isByPeople: true }, options),
    findListed(chart, 'identity', options),
  ]);
  const hits = [...diagnoses.hits, ...identity.hits].filter((hit) => !isReplaced(hit));
  const opened = await chart.openAvailable(hits, options);
  let complete = diagnoses.complete && identity.complete && openingGaps(opened).length === 0;
  const context = contextOf(opened.records);
  let condition = findCondition(conditions, context);
  if (
    condition === undefined &&
    (await chart.find({ anyOf: LETTERS, isByPeople: true }, options)).hits.length > 0
  ) {
    const { records, history, missing } = await readKeyPart(chart, { part: 'key' }, options);
    complete &&= missing.length === 0;
    condition = findQuotedCondition(conditions, contextOf(records, { history }));
  }
  const openedIds = (): Uint8Array[] => [...chart.opened.values()].map(({ hit }) => hit.recordId);
  const person = patientNameIn(opened.records, ownerIn(opened.records, patient));
  const { details, deathDispute } = context;
  const mayHaveDied = Boolean(deathDispute);
  if (condition === undefined || (details && deathOf(details) && !mayHaveDied))
    return { records: openedIds(), complete, person };

  const latest = await readTest({ records: chart, emergency: undefined, now: () => nowMs }, test, {
    ...options,
    unit,
  });
  const phones = (details ? contactPointsOf(details, context) : []).filter(
    ({ system }) => system !== 'email',
  );
  return {
    records: openedIds(),
    complete: complete && latest.complete,
    person,
    match: {
      phone: textOf(phones[0]?.['value']) ?? '',
      condition,
      mayHaveDied,
      result: latest.result,
      others: latest.others,
    },
  };
}
