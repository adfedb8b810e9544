import { fromHex, toHex } from '#crypto';
import { TEAM_JOBS } from '#consensus/ledger';
import { readableProfile, type CallOptions, type CareTeam, type PhrClient } from '#client/sdk';
import {
  EXIT,
  JSON_OPTION,
  printResult,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { asPerson, PERSON_OPTIONS } from '../connect.ts';
import { handOverCommand } from './hand-over.ts';
import { mergeCommand } from './merge.ts';

const OPTIONS = { ...JSON_OPTION, ...PERSON_OPTIONS };
const TEAM_OPTION = {
  '--team <team>': 'the name or id of the team, from "phr team list"; needed if you are in several',
} as const;

export const TEAM_ACTIONS = { list, add, patients };

export const teamCommand: Command = {
  name: 'team',
  summary: 'show your care teams, choose jobs, and find or hand over patients',
  description: `
A clinician reads and writes the records of the team's patients. A program does too, but cannot close an alert. A
receptionist enrols, finds and admits patients, and opens no record. Jobs and the roster need version 5 of the rules.`,
  subcommands: [
    {
      name: 'list',
      summary: 'show your teams, their people and their jobs',
      options: OPTIONS,
      run: asPerson(TEAM_ACTIONS.list),
    },
    {
      name: 'add',
      summary: 'add somebody to a team that you lead, or change their job',
      arguments: { '<person>': 'their account number' },
      options: {
        '--job <job>': {
          description: 'their job, which new staff need; a doctor is always a clinician',
          choices: TEAM_JOBS,
        },
        ...TEAM_OPTION,
        ...OPTIONS,
      },
      run: asPerson(TEAM_ACTIONS.add),
    },
    {
      name: 'patients',
      summary: "list or search a team's patients, without opening their records",
      description: `
Lists the team's patients from its sealed roster. Patients whose name is missing there are listed whatever you search for.

Exit codes: 0 every patient has a name; 3 some names are missing.`,
      arguments: { '[words...]': 'parts of a name, date of birth or number' },
      options: {
        '--fill':
          'add the missing names first (team members only); those patients see that you opened their records',
        ...TEAM_OPTION,
        ...OPTIONS,
      },
      run: asPerson(TEAM_ACTIONS.patients),
    },
    mergeCommand,
    handOverCommand,
  ],
};

/** People write their own names, which must not begin a row or reorder one. */
export const printable = (line: string): string => line.replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, ' ');

const textOf = (lines: readonly string[]): string => lines.map((line) => `${printable(line)}\n`).join('');

async function list(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const options = { signal: args.io.signal };
  const teams = await Promise.all(
    (await client.teams.mine(options)).map(async (team) => ({
      id: toHex(team.id),
      name: team.name,
      job: team.job,
      people: await peopleIn(client, team, options),
    })),
  );
  const lines = teams.flatMap(({ id, name, people }) => [
    `${name}  ${id}`,
    ...people.map(
      (one) =>
        `  ${one.id}  ${(one.job ?? 'no job chosen').padEnd(13)}  ${one.name}${one.isLead ? ' (lead)' : ''}`,
    ),
  ]);
  return printResult(args, { teams }, textOf(lines.length > 0 ? lines : ['You are not in a care team.']));
}

function peopleIn(client: PhrClient, { members, receptionists }: CareTeam, options: CallOptions) {
  const all = [
    ...members,
    ...receptionists.map((person) => ({ person, job: 'receptionist', isLead: false })),
  ];
  return Promise.all(
    all.map(async ({ person, job, isLead }) => {
      const found = await client.people.find(person, options);
      const profile = found && (await readableProfile(client, found, options));
      return { id: toHex(person), name: profile ? `${profile.given} ${profile.family}` : '', job, isLead };
    }),
  );
}

async function add(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const [person = ''] = args.positionals;
  if (!/^[0-9a-f]{64}$/.test(person)) throw new UsageError('an account number has 64 hexadecimal digits');
  const job = args.options.choice('job', TEAM_JOBS);
  const team = await chosenTeam(client, args);
  await client.teams.addMembers(team, [fromHex(person)], { signal: args.io.signal, ...(job && { job }) });
  const text = job === undefined ? 'They are in the team.\n' : `They are in the team as a ${job}.\n`;
  return printResult(args, { team: toHex(team), person, job: job ?? null }, text);
}

async function patients(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const { signal } = args.io;
  const team = await chosenTeam(client, args);
  if (args.options.flag('fill')) await client.roster.fill(team, { signal });
  const found = await client.roster.list(team, { signal, query: args.positionals.join(' ') });
  const entries = found.entries.map(({ patient, family, given, birthDate, number }) => ({
    patient: toHex(patient),
    family,
    given,
    birthDate,
    number,
  }));
  const missing = found.missing.map(({ patient, gap }) => ({ patient: toHex(patient), gap }));
  const lines = [
    ...entries.map((one) =>
      `${one.patient}  ${one.family}, ${one.given}  ${one.birthDate}  ${one.number}`.trim(),
    ),
    ...missing.map(({ patient, gap }) => `${patient}  name missing (${gap})`),
  ];
  printResult(args, { entries, missing }, textOf(lines.length > 0 ? lines : ['No patients found.']));
  return missing.length > 0 ? EXIT.degraded : EXIT.ok;
}

/** The team that `--team` names, or else the user's only one. @throws UsageError */
export async function chosenTeam(client: PhrClient, args: CommandArgs): Promise<Uint8Array> {
  const named = args.options.text('team');
  if (named !== undefined && /^[0-9a-f]{64}$/.test(named)) return fromHex(named);
  const mine = await client.teams.mine({ signal: args.io.signal });
  const [only, ...others] = mine.filter(({ name }) => name.toLowerCase() === (named ?? name).toLowerCase());
  if (named !== undefined && (only === undefined || others.length > 0))
    throw new UsageError('--team takes the name or id of one of your teams, as "phr team list" shows them');
  if (only === undefined) throw new UsageError('you are not in a care team');
  if (others.length > 0) throw new UsageError('you are in several teams: choose one with --team');
  return only.id;
}
