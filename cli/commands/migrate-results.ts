import { toHex } from '#crypto';
import { EXIT, JSON_OPTION, printResult, UsageError, type Command } from '../command.ts';
import { asPerson, PERSON_OPTIONS } from '../connect.ts';

const PROGRESS_EVERY = 100;

export const migrateResultsCommand: Command = {
  name: 'migrate-results',
  summary: 'list the results that releases before 0.11.0 kept off the worklist',
  description: `
Opens the results that earlier releases stored for your patients and your teams'. Those that nobody has acknowledged, and that
are not plainly normal, are added to the inbox. So are HL7 results that lost their specimen or their organism, or that a later
message wrongly removed, once they are corrected. No urgent alert is raised, and it is safe to repeat. The patients see in
their access histories that you opened their records. "phr fhir" does the same at its first start, for the last 90 days.

Exit codes: 0 every chart was checked, 3 some could not be.`,
  options: {
    '--since <date>': 'cover the results that were stored since this day, such as 2026-10-01 (required)',
    '--patient <id>': 'only this patient (default: all)',
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: asPerson(async (client, args) => {
    const { options, io } = args;
    const sinceMs = options.time('since');
    if (sinceMs === undefined) throw new UsageError('--since is required, as in --since 2026-10-01');
    const onChart = (done: number, total: number): void => {
      if (done % PROGRESS_EVERY === 0) io.err(`Checked ${done} of ${total} charts.\n`);
    };
    const { unchecked, ...counts } = await client.worklist.migrateResults(
      { sinceMs: Math.max(0, sinceMs), patient: options.id('patient') },
      { signal: io.signal, onChart },
    );
    const failed = unchecked.map(({ patient, code }) => ({ patient: toHex(patient), code }));
    const lines = [
      `Charts: ${counts.patients}. Added to the inbox: ${counts.listed}. Of those, corrected: ${counts.corrected}.`,
      ...failed.map(({ patient, code }) => `NOT CHECKED: ${patient} (${code})`),
    ];
    printResult(args, { ...counts, unchecked: failed }, `${lines.join('\n')}\n`);
    return failed.length === 0 ? EXIT.ok : EXIT.degraded;
  }),
};
