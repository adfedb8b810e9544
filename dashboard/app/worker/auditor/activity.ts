import { proofAtHeight, type ProofView } from '../record/proof.ts';
import { eventRows } from './events.ts';
import type { DirectoryPerson } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** The number of events scanned; their blocks are fetched and verified. */
const EVENT_SCAN_LIMIT = 1_000;
/** The kinds of event in which somebody reads, searches or requests access. */
const SEEING = /^(access\.|emergency\.request$)/;
/** A reader is an outlier after reading this many times the usual amount, across more than a few patients. */
const TIMES_COMMON = 4;
const PATIENTS_FEW = 5;
const [NIGHT_BEGINS, NIGHT_ENDS] = [22, 6];

export interface ReaderActivity {
  person: DirectoryPerson;
  patients: number;
  records: number;
  /** The number of accesses at night, in this browser's time zone. */
  atNight: number;
  emergencies: number;
  standsOut: boolean;
}

export interface ActivityView {
  /** Sorted by the number of patients read, highest first. */
  people: ReaderActivity[];
  /** The start of the scanned period; null if there are no events. */
  sinceMs: number | null;
  proof: ProofView;
}

const isAtNight = (timeMs: number): boolean => {
  const hour = new Date(timeMs).getHours();
  return hour >= NIGHT_BEGINS || hour < NIGHT_ENDS;
};

/** Recent reading activity by person, as a starting point for an auditor. */
export async function getReaderActivity(context: WorkerContext): Promise<ActivityView> {
  const { client, options } = callerOf(context);
  const { entries } = await client.chain.events({ ...options, limit: EVENT_SCAN_LIMIT });
  const rows = await eventRows(
    client,
    entries.filter(({ kind }) => SEEING.test(kind)),
    options,
  );
  const others = rows.filter(({ sender, patient }) => sender.id !== patient?.id);
  const people = [...Map.groupBy(others, ({ sender }) => sender.id)].map(([id, events]) => ({
    person: events[0]?.sender ?? { id, name: '', role: '', home: '' },
    patients: new Set(events.map(({ patient }) => patient?.id)).size,
    records: events.reduce((sum, { records }) => sum + records, 0),
    atNight: events.filter(({ timeMs }) => isAtNight(timeMs)).length,
    emergencies: events.filter(({ kind }) => kind === 'emergency.request').length,
  }));
  const sorted = people.toSorted((a, b) => b.patients - a.patients || b.records - a.records);
  const common = sorted[Math.floor(sorted.length / 2)]?.patients ?? 0;
  const { height } = await client.head(options);
  return {
    people: sorted.map((one) => ({
      ...one,
      standsOut: one.patients > PATIENTS_FEW && one.patients >= TIMES_COMMON * common,
    })),
    sinceMs: entries.at(-1)?.timeMs ?? null,
    proof: await proofAtHeight(client, height, options),
  };
}
