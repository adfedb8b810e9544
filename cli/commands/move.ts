import { equalBytes, toHex } from '#crypto';
import { ClientError, type PhrClient, type Profile } from '#client/sdk';
import {
  JSON_OPTION,
  printResult,
  required,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { asPerson, PERSON_OPTIONS } from '../connect.ts';
import { PATIENT_OPTION } from '../filter-options.ts';
import { findMember } from './member/lookup.ts';

type MoveSubcommand = (client: PhrClient, args: CommandArgs) => Promise<ExitCode>;

/**
 * Run by a patient or her guardian to request a move to another institution, or to cancel a move by naming the
 * current institution.
 */
export const runMoveRequest: MoveSubcommand = async (client, args) => {
  const { io } = args;
  const patient = args.options.id('patient') ?? client.keys.id;
  const { id: home } = await findMember(client, 'home', args);
  const profile = await profileFor(client, patient, home, args);
  const { height } = await client.people.move(
    { patient, home, ...(profile && { profile }) },
    { signal: io.signal },
  );
  const move = await client.people.moveOf(patient, { signal: io.signal });
  const [who, whose, stay] = equalBytes(patient, client.keys.id)
    ? ['you', 'your', 'stay']
    : ['the patient', 'their', 'stays'];
  if (move === undefined)
    return printResult(
      args,
      { height, home: null },
      `request cancelled: ${who} ${stay} with ${whose} current institution\n`,
    );
  const from = new Date(move.receiveFromMs).toISOString();
  const text = `requested; the new institution can accept ${who} from ${from}, or at once if ${whose} institution has left the network\n`;
  return printResult(args, { height, home: toHex(home), receiveFrom: from }, text);
};

/** The patient's details for a new institution. Unreadable details must not keep her from moving. */
async function profileFor(
  client: PhrClient,
  patient: Uint8Array,
  home: Uint8Array,
  { io }: CommandArgs,
): Promise<Profile | undefined> {
  const person = await client.people.find(patient, { signal: io.signal });
  if (person === undefined || equalBytes(person.home, home)) return undefined;
  const profile = await client.profiles.of(person, { signal: io.signal }).catch((error: unknown) => {
    if (!(error instanceof ClientError) || io.signal.aborted) throw error;
    return undefined;
  });
  if (profile === undefined && person.profile !== null)
    io.err("Warning: the patient's details cannot be read, so the new institution must enter them again.\n");
  return profile && { ...profile, number: '', message: '' };
}

/** Run by an administrator to list the requests to move to the administrator's institution. */
export const runMoveList: MoveSubcommand = async (client, args) => {
  const { signal } = args.io;
  const self = await client.people.myself({ signal });
  const moves = self === undefined ? [] : await client.people.moving(self.home, { signal });
  const lines = moves.map(({ person, patient, receiveFromMs }) => ({
    person: toHex(person),
    from: toHex(patient.home),
    receiveFrom: new Date(receiveFromMs).toISOString(),
  }));
  const texts = lines.map((one) => `${one.person}  from ${one.from.slice(0, 16)}  ${one.receiveFrom}\n`);
  return printResult(args, lines, texts.join('') || 'nobody has asked to move here (proven)\n');
};

/**
 * Run by an administrator who has checked an identity document. The names and birth date on that document let
 * other institutions find the patient.
 */
export const runMoveReceive: MoveSubcommand = async (client, args) => {
  const { options, io } = args;
  const person = options.requiredId('person');
  const isUnnamed = ['family', 'given', 'birth-date'].every((name) => options.text(name) === undefined);
  const checked = isUnnamed
    ? undefined
    : await client.identities.check(
        person,
        {
          familyName: options.requiredText('family'),
          givenNames: options.requiredText('given'),
          birthDate: options.requiredText('birth-date'),
        },
        { signal: io.signal },
      );
  const matches = (checked?.matches ?? []).map((one) => toHex(one.person));
  const unchecked = (checked?.unchecked ?? []).map((one) => toHex(one.institution));
  for (const id of unchecked)
    io.err(`Warning: institution ${id.slice(0, 16)} could not be searched for a second registration.\n`);
  if (matches.length > 0 && !options.flag('yes'))
    throw new UsageError(`already registered as ${matches.join(', ')}: check this, then pass --yes`);
  const identifiers = checked === undefined ? {} : { identifiers: checked.identifiers };
  const { height } = await client.people.receive(person, { signal: io.signal, ...identifiers });
  if (isUnnamed)
    io.err(
      'Warning: nobody can find this patient by name, even in an emergency, until you correct their details on the pages.\n',
    );
  const result = { height, person: toHex(person), matches, unchecked };
  return printResult(args, result, `the patient is registered here from block ${height}\n`);
};

export const moveCommand: Command = {
  name: 'move',
  summary: 'move a patient to another institution',
  description: `
A patient who moves keeps their keys, records, grants and doctors. The new institution's administrators take over
approvals, assignments and recovery. The current institution has three days to object by suspending the patient, unless
it has left the network.`,
  subcommands: [
    {
      name: 'ask',
      summary: 'request a move (patients and guardians)',
      description:
        "Requests a move, and sends the patient's details to the new institution if you can read them.",
      options: {
        '--home <name>': required(
          'name or node id of the new institution; name your current one to cancel the request',
        ),
        ...PATIENT_OPTION,
        ...JSON_OPTION,
        ...PERSON_OPTIONS,
      },
      run: asPerson(runMoveRequest),
    },
    {
      name: 'list',
      summary: 'list the requests to move to your institution (administrators)',
      options: { ...JSON_OPTION, ...PERSON_OPTIONS },
      run: asPerson(runMoveList),
    },
    {
      name: 'receive',
      summary: 'accept a patient after checking their identity (administrators)',
      description: `
Accepts a patient whose identity document you have seen. With --family, --given and --birth-date, first searches all
institutions for the same identity, and records it so that later searches find the patient.`,
      options: {
        '--person <id>': required('the patient'),
        '--family <name>': 'family name',
        '--given <names>': 'given names',
        '--birth-date <YYYY-MM-DD>': 'date of birth',
        '--yes': 'proceed even if the same identity is already registered',
        ...JSON_OPTION,
        ...PERSON_OPTIONS,
      },
      run: asPerson(runMoveReceive),
    },
  ],
};
