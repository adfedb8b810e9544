import { toHex } from '#crypto';
import { EXIT, JSON_OPTION, printResult, UsageError, type Command } from '../command.ts';
import { asPerson, PERSON_OPTIONS } from '../connect.ts';
import { LOCAL_CODES_OPTION } from '../local-codes.ts';

const PROGRESS_EVERY = 100;

export const recodeResultsCommand: Command = {
  name: 'recode-results',
  summary: 'take stored results out of the wrong trend after a local code is corrected',
  description: `
Opens the results that are stored under a LOINC code for your patients and your teams'. Those whose local code the file now sets
to null, or to another test, get a new version with that meaning. No alert is raised, and it is safe to repeat. The patients see
in their access histories that you opened their records. "phr fhir" does the same when it starts with a changed file.

Exit codes: 0 every chart was checked, 3 some could not be.`,
  options: {
    '--loinc <code>': {
      description: 'the test to which a code was wrongly mapped (required)',
      repeatable: true,
    },
    '--patient <id>': 'only this patient (default: all)',
    ...LOCAL_CODES_OPTION,
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: asPerson(async (client, args) => {
    const { options, io } = args;
    const loinc = options.list('loinc');
    if (loinc.length === 0) throw new UsageError('--loinc is required, as in --loinc 2160-0');
    const onChart = (done: number, total: number): void => {
      if (done % PROGRESS_EVERY === 0) io.err(`Checked ${done} of ${total} charts.\n`);
    };
    const { unchecked, ...counts } = await client.worklist.recodeResults(
      { loinc, patient: options.id('patient') },
      { signal: io.signal, onChart },
    );
    const failed = unchecked.map(({ patient, code }) => ({ patient: toHex(patient), code }));
    const lines = [
      `Charts: ${counts.patients}. Recoded results: ${counts.recoded}.`,
      ...failed.map(({ patient, code }) => `NOT CHECKED: ${patient} (${code})`),
    ];
    printResult(args, { ...counts, unchecked: failed }, `${lines.join('\n')}\n`);
    return failed.length === 0 ? EXIT.ok : EXIT.degraded;
  }),
};
