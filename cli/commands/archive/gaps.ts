/** What to do about missing versions: send them while somebody has access, or else acknowledge them. */
import { createReadStream, existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fromHex } from '#crypto';
import { ClientError, isTransientError } from '#client/sdk';
import {
  EXIT,
  JSON_OPTION,
  printResult,
  required,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { connectPerson, PERSON_OPTIONS } from '../../connect.ts';
import { withProgress } from '../../terminal/progress.ts';
import { oneLine } from '../member/proposal-text.ts';
import { ARCHIVE_OPTION } from './collect.ts';
import { ArchiveFolder } from './folder.ts';

const REASON_LENGTH_MAX = 500;

export const fillCommand: Command = {
  name: 'fill',
  summary: 'send the archive the entries that it lacks, while you can still open them',
  description: `
Run it as a member of a team that has this archive. It covers entries from before the archive was named, from older
programs and from other nodes, and copies that a node has lost. Each patient sees it as an export. The next
"phr archive collect" saves what was sent.

Exit codes: 0 everything was sent; 3 some records or entries could not be sent.`,
  arguments: {
    '[patients...]': "account numbers; sends their names, and what the teams' present members wrote for them",
  },
  options: {
    ...ARCHIVE_OPTION,
    '--missing <file>': "the folder's missing.csv; sends only the versions that it lists",
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: fill,
};

export const acknowledgeCommand: Command = {
  name: 'acknowledge',
  summary: 'accept that versions stay missing',
  description: `
The versions stay in missing.csv and on the patients' pages, with your reason, but "phr archive collect" no longer ends
with 3 for them. A copy that arrives later is still saved. This command needs no node.`,
  options: {
    '--out <directory>': required("the archive's folder"),
    '--reason <text>': required('why they cannot be filled, and who decided'),
    '--record <id>': 'only this version',
    '--patient <id>': "only this patient's versions",
    '--before <date>': 'only versions written before this date',
    '--former-team <id>': 'instead, accept that this team no longer has the archive',
    ...JSON_OPTION,
  },
  run: acknowledge,
};

async function fill(args: CommandArgs): Promise<ExitCode> {
  const { options, io, positionals } = args;
  const archive = options.requiredId('team');
  const list = options.path('missing');
  if ((list === undefined) === (positionals.length === 0))
    throw new UsageError('give either account numbers or --missing');
  if (!positionals.every((patient) => /^[0-9a-f]{64}$/.test(patient)))
    throw new UsageError('an account number has 64 hexadecimal digits');
  const wanted =
    list === undefined ? new Map(positionals.map((id) => [id, undefined])) : await readGaps(list);
  const client = await connectPerson(args);
  const report = { sent: 0, left: 0, failed: [] as { patient: string; code: string }[] };
  await withProgress(io, options.flag('json'), async ({ show }) => {
    for (const [i, [patient, records]] of [...wanted].entries()) {
      show?.(() => `Patient ${i + 1} of ${wanted.size}: ${report.sent} versions sent`);
      try {
        const only = { signal: io.signal, ...(records && { records: records.map(fromHex) }) };
        const { sent, left } = await client.archives.fill(fromHex(patient), archive, only);
        report.sent += sent;
        report.left += left;
      } catch (error) {
        // A discharged patient must not stop the others.
        if (!(error instanceof ClientError) || isTransientError(error)) throw error;
        report.failed.push({ patient, code: error.reason ?? error.code });
      }
    }
  });
  const lines = [
    `Versions sent: ${report.sent}.${report.sent > 0 ? ' The next "phr archive collect" saves them.' : ''}`,
    ...(report.left > 0 ? [`Versions that you cannot open or send: ${report.left}.`] : []),
    ...(report.left > 0 && list === undefined
      ? ['What a former member wrote is sent only with --missing.']
      : []),
    ...report.failed.map(({ patient, code }) => `Patient ${patient} could not be filled (${code}).`),
  ];
  printResult(args, report, `${lines.join('\n')}\n`);
  return report.left + report.failed.length === 0 ? EXIT.ok : EXIT.degraded;
}

/** The records in a `missing.csv`, by patient. */
async function readGaps(file: string): Promise<Map<string, string[]>> {
  if (!existsSync(file)) throw new UsageError(`${file} does not exist`);
  const gaps = new Map<string, string[]>();
  let isFirst = true;
  for await (const line of createInterface({ input: createReadStream(file), crlfDelay: Infinity })) {
    const [, record, patient] = /^"?([0-9a-f]{64})"?[,;]"?([0-9a-f]{64})\b/.exec(line) ?? [];
    if (record !== undefined && patient !== undefined) {
      const records = gaps.get(patient) ?? [];
      gaps.set(patient, records);
      records.push(record);
    } else if (line !== '' && !(isFirst && /^\W*record\W+patient\b/.test(line)))
      throw new UsageError("--missing is not an archive's missing.csv");
    isFirst = false;
  }
  return gaps;
}

async function acknowledge(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const reason = oneLine(options.requiredText('reason')).trim();
  if (reason === '' || reason.length > REASON_LENGTH_MAX)
    throw new UsageError(`--reason takes 1 to ${REASON_LENGTH_MAX} characters`);
  const [record, patient, team] = ['record', 'patient', 'former-team'].map(
    (name) => options.id(name) && options.text(name),
  );
  const beforeMs = options.time('before');
  if (((record ?? patient ?? beforeMs) === undefined) === (team === undefined))
    throw new UsageError('choose versions with --record, --patient or --before, or else give --former-team');
  using folder = new ArchiveFolder(options.requiredPath('out'));
  const statement = `Acknowledged on ${new Date().toISOString().slice(0, 10)}: ${reason}`;
  if (team !== undefined) {
    folder.release(team, statement);
    return printResult(args, { team }, 'That team is no longer reported.\n');
  }
  const accepted = folder.acknowledge({ record, patient, beforeMs }, statement);
  if (accepted === 0) throw new UsageError('no open gap matches: see missing.csv');
  await withProgress(io, options.flag('json'), (work) => folder.publish(work));
  const { missing } = folder.count();
  return printResult(
    args,
    { accepted, missing },
    `Versions acknowledged: ${accepted}. Still open: ${missing}.\n`,
  );
}
