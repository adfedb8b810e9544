/** What `phr import --team` did with each chart, and how it says so. */
import { plural } from '../../member/proposal-text.ts';

const DOUBT_TEXTS = {
  unreadable: 'These cannot be read.',
  'no-patient':
    'These name no patient. Put each into the folder of its patient, beside her FHIR, CDA or HL7 file.',
  'several-people':
    'These are about several people. Export a file for each patient, or import one with --patient and --about.',
  'no-number': 'These have no patient number. Add one, or check --number-system.',
  'number-unclear': 'These have several numbers. Name the system of your own with --number-system.',
  'details-missing':
    'These lack a usable name or date of birth. Correct the export, or enrol them at the desk.',
  'not-active': 'These patients have died or left, so they were not enrolled.',
  'details-differ':
    'Your patient with this number has another name or date of birth. Correct whichever is wrong.',
  'other-number':
    'A patient of yours has this name and date of birth, but not this number. If they are one person, import the chart with --patient. Otherwise enrol this one at the desk.',
  registered:
    'Somebody with this name and date of birth already has a record. If it is your patient, admit her with her card, and import the chart with --patient. Otherwise enrol her at the desk.',
} as const;

/** Why nothing of a chart was stored. `matches` has account numbers. */
export interface Doubt {
  readonly outcome: 'doubtful';
  readonly reason: keyof typeof DOUBT_TEXTS;
  readonly detail?: string;
  readonly matches?: readonly string[];
}

/** `enrolled` and `matched` charts are stored, unless they have a `failure`. An earlier run stored those that are `unchanged`. */
export interface Stored {
  readonly outcome: 'enrolled' | 'matched' | 'unchanged';
  readonly patient?: string;
  readonly stored?: number;
  readonly alreadyPresent?: number;
  readonly rejected?: number;
  readonly urgent?: number;
  readonly isFindable?: false;
  readonly failure?: string;
}

/** A new patient whose duplicate check cannot run now. Without `untilMs`, nobody knows when it can. */
export interface Waiting {
  readonly outcome: 'waiting';
  readonly detail: string;
  readonly untilMs?: number;
}

export type Outcome = Doubt | Stored | Waiting;
export type ChartRow = Outcome & { readonly file: string };

const isStored = (row: ChartRow): row is ChartRow & Stored =>
  row.outcome !== 'doubtful' && row.outcome !== 'waiting';

export const needsAttention = (row: ChartRow): boolean =>
  !isStored(row) || row.failure !== undefined || row.isFindable === false || (row.rejected ?? 0) > 0;

export function summaryOf(rows: readonly ChartRow[]) {
  const count = (outcome: Outcome['outcome']): number => rows.filter((row) => row.outcome === outcome).length;
  const stored = rows.filter(isStored);
  const sum = (field: 'stored' | 'alreadyPresent' | 'rejected' | 'urgent'): number =>
    stored.reduce((total, row) => total + (row[field] ?? 0), 0);
  return {
    enrolled: count('enrolled'),
    matched: count('matched'),
    unchanged: count('unchanged'),
    doubtful: count('doubtful'),
    waiting: count('waiting'),
    failed: stored.filter(({ failure }) => failure !== undefined).length,
    records: {
      stored: sum('stored'),
      alreadyPresent: sum('alreadyPresent'),
      rejected: sum('rejected'),
      urgent: sum('urgent'),
    },
  };
}

/** The report, as paragraphs and indented rows. */
export function reportLines(rows: readonly ChartRow[], isDryRun: boolean): string[] {
  const { enrolled, matched, unchanged, doubtful, waiting, records } = summaryOf(rows);
  const stored = rows.filter(isStored);
  const section = <T extends ChartRow>(
    heading: string,
    listed: readonly T[],
    note: (row: T) => string,
  ): string[] =>
    listed.length === 0 ? [] : ['', heading, ...listed.map((row) => `  ${row.file}  ${note(row)}`.trimEnd())];
  const doubts = Map.groupBy(
    rows.filter((row) => row.outcome === 'doubtful'),
    ({ reason }) => reason,
  );
  const waits = Map.groupBy(
    rows.filter((row) => row.outcome === 'waiting'),
    ({ detail }) => detail,
  );
  return [
    `${plural(rows.length, 'chart')}: ${enrolled} ${isDryRun ? 'to enrol' : 'enrolled'}, ${matched} matched by number, ${unchanged} stored earlier, ${doubtful} doubtful${waiting > 0 ? `, ${waiting} waiting` : ''}.`,
    isDryRun
      ? 'Nothing was stored. New patients are compared with other institutions only when they are enrolled.'
      : `${plural(records.stored, 'record')} stored, ${records.alreadyPresent} already present.`,
    ...[...doubts].flatMap(([reason, listed]) =>
      section(
        `Not stored (${reason}): ${DOUBT_TEXTS[reason]}`,
        listed,
        (row) => row.detail ?? row.matches?.join(' ') ?? '',
      ),
    ),
    ...[...waits].flatMap(([detail, { length }]) => [
      '',
      `Not stored yet (${length}): ${detail}. Run the command again later.`,
    ]),
    ...section(
      'Not finished. What was stored is kept. Import each of these with --patient, which says more and asks what is unclear.',
      stored.filter(({ failure }) => failure),
      (row) => row.failure ?? '',
    ),
    ...section(
      'Some entries were left out. "phr import --dry-run <file>" says which.',
      stored.filter(({ rejected }) => rejected),
      (row) => String(row.rejected),
    ),
    ...section(
      'Urgent results are on the worklist.',
      stored.filter(({ urgent }) => urgent),
      (row) => String(row.urgent),
    ),
    ...section(
      'A search by name finds these patients only after an administrator has signed in to the pages.',
      stored.filter(({ isFindable }) => isFindable === false),
      () => '',
    ),
  ];
}
