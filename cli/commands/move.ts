import { equalBytes, toHex } from '#crypto';
import {
  ClientError,
  followState,
  hasOutdatedDetails,
  readableProfile,
  type AcceptedMove,
  type MoveObstacle,
  type PhrClient,
  type Profile,
  type ProfileInit,
} from '#client/sdk';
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

export const OBSTACLE_TEXTS: Record<MoveObstacle, string> = {
  'has-account': 'They have an account, and must ask to move themselves, under Account → My institution.',
  'has-guardian':
    'Their guardian must ask for the move, with "phr move ask". If the guardian lacks their keys, see docs/MOVING.md.',
  'other-institution': 'An administrator of their own institution must ask for the move.',
  'needs-vote': 'The members must first vote for version 7 of the rules ("phr member adopt --rules 7").',
  suspended: 'They are suspended. Their institution must reinstate them first.',
  'recovery-open': 'A claim or recovery of their account must first be finished or stopped.',
  'no-team':
    'Their home team must be at the new institution. If that team has left the network, a team there must first admit them with their card.',
  'own-case': 'Your institution would receive them, so an administrator of another member must ask.',
};

/**
 * Run by a patient, her guardian or, if she has only a card, an administrator. Naming the current institution cancels
 * the request.
 */
export const runMoveRequest: MoveSubcommand = async (client, args) => {
  const { io } = args;
  const patient = args.options.id('patient') ?? client.keys.id;
  const { id: home } = await findMember(client, 'home', args);
  const isAdministrator = (await client.people.myself({ signal: io.signal }))?.role === 'administrator';
  if (isAdministrator) await requireDestination(client, home, args);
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
  if (isAdministrator) io.err('Nothing notifies the patient, so write to them.\n');
  const from = new Date(move.receiveFromMs).toISOString();
  const text = `requested; the new institution can accept ${who} from ${from}, or at once if ${whose} institution has left the network\n`;
  return printResult(args, { height, home: toHex(home), receiveFrom: from }, text);
};

/** Explains a refusal better than the ledger's code would. A withdrawal is left to the ledger. */
async function requireDestination(
  client: PhrClient,
  home: Uint8Array,
  { options, io }: CommandArgs,
): Promise<void> {
  const patient = options.requiredId('patient');
  const call = { signal: io.signal };
  const { obstacle, destinations } = await client.people.moveOptions(patient, call);
  const isNamed = (id: Uint8Array | undefined): boolean => id !== undefined && equalBytes(id, home);
  if (destinations.some(isNamed) || isNamed((await client.people.find(patient, call))?.home)) return;
  const reason = obstacle ?? (isNamed(client.nodeId) ? 'own-case' : 'no-team');
  throw new UsageError(`you cannot ask for this patient's move. ${OBSTACLE_TEXTS[reason]}`);
}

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

type Details = Pick<ProfileInit, 'family' | 'given' | 'birthDate'>;
/** `isOutdated`: the details in the request must not be used. */
type Receipt = (
  client: PhrClient,
  given: { details: Details | undefined; isOutdated: boolean },
  args: CommandArgs,
) => Promise<AcceptedMove>;

/** Run by an administrator. The patient's names and birth date let other institutions find her. */
export const runMoveReceive: MoveSubcommand = async (client, args) => {
  const { options, io } = args;
  const person = options.requiredId('person');
  const birthDate = options.text('birth-date');
  const details = ['family', 'given', 'birth-date'].every((name) => options.text(name) === undefined)
    ? undefined
    : {
        family: options.requiredText('family'),
        given: options.requiredText('given'),
        ...(birthDate !== undefined && { birthDate }),
      };
  const { obstacle } = await client.people.moveOptions(person, { signal: io.signal });
  const isOutdated = await followState(client, (get) => hasOutdatedDetails(get, person), {
    signal: io.signal,
  });
  const askedHerself = obstacle === 'has-account' || obstacle === 'has-guardian';
  const { height, isFindable, ...found } = await (askedHerself ? receiveInPerson : receiveSent)(
    client,
    { details, isOutdated },
    args,
  ).catch((error: unknown) => {
    if (!(error instanceof ClientError) || error.reason !== 'move-details-needed') throw error;
    const cause = isOutdated ? 'the details were corrected after the request' : 'the request has no details';
    throw new UsageError(`${cause}: pass --family, --given and --birth-date from the chart`);
  });
  const matches = found.matches.map((one) => toHex(one.person));
  const unchecked = found.unchecked.map((one) => toHex(one.institution));
  for (const id of unchecked)
    io.err(`Warning: institution ${id.slice(0, 16)} could not be searched for a second registration.\n`);
  if (found.isYearOnly)
    io.err(
      'Warning: only a year of birth is known, so patients with a full date of birth were not compared.\n',
    );
  if (height === null)
    throw new UsageError(`already registered as ${matches.join(', ')}: check this, then pass --yes`);
  if (!isFindable)
    io.err(
      'Warning: nobody can find this patient by name, even in an emergency, until you correct their details on the pages.\n',
    );
  const result = { height, person: toHex(person), matches, unchecked };
  return printResult(args, result, `the patient is registered here from block ${height}\n`);
};

/** The patient wrote the details of her request herself, so those of an identity document replace them in the check. */
const receiveInPerson: Receipt = async (client, { details, isOutdated }, { options, io: { signal } }) => {
  const person = options.requiredId('person');
  const identity = details && {
    familyName: details.family,
    givenNames: details.given,
    birthDate: options.requiredText('birth-date'),
  };
  const { identifiers, ...found } = identity
    ? await client.identities.check(person, identity, { signal })
    : { identifiers: [], matches: [], unchecked: [] };
  if (found.matches.length > 0 && !options.flag('yes')) return { ...found, height: null, isFindable: false };
  const typed = isOutdated && details && { profile: details };
  const received = await client.people.receive(person, { signal, identifiers, ...typed });
  return identity ? { ...found, height: received.height, isFindable: received.isFindable } : received;
};

/** An administrator asked for a patient who has only a card. Typed details replace those that he sent. */
const receiveSent: Receipt = async (client, { details, isOutdated }, { options, io: { signal } }) => {
  const person = options.requiredId('person');
  const [patient, move] = await Promise.all([
    client.people.find(person, { signal }),
    client.people.moveOf(person, { signal }),
  ]);
  const sent =
    details &&
    !isOutdated &&
    patient &&
    move &&
    (await readableProfile(client, { ...patient, profile: move.profile }, { signal }));
  const typed = details && { profile: { ...sent, ...details } };
  return await client.people.accept(person, { signal, allowMatches: options.flag('yes'), ...typed });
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
      summary: 'request a move (patients, guardians and administrators)',
      description: `
Requests a move, and sends the patient's details to the new institution if you can read them. Replies about
shared records stay at the old institution.

An administrator asks for a patient who has only a card, to the institution of their home team. Once the patient's own
institution has left the network, any member but the receiver can ask. This needs version 7 of the rules. To move a whole
practice, use "phr team hand-over".`,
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
institutions for the same identity, and records it so that later searches find the patient.

For a patient who has only a card, the details that came with the request are used. If none came, pass them from the chart.
Omit --birth-date if it is unknown; a search by name then does not find the patient.`,
      options: {
        '--person <id>': required('the patient'),
        '--family <name>': 'family name',
        '--given <names>': 'given names',
        '--birth-date <YYYY-MM-DD>': 'date of birth, or the year alone if no more is known',
        '--yes': 'proceed even if the same identity is already registered',
        ...JSON_OPTION,
        ...PERSON_OPTIONS,
      },
      run: asPerson(runMoveReceive),
    },
  ],
};
