import { fromHex, toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline } from '#client/clinical';
import type { PhrClient } from '#client/sdk';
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
import { oneLine } from './member/proposal-text.ts';

const CHOICES = {
  shares: ['end', 'keep'],
  limits: ['copy', 'discard'],
  devices: ['disconnect', 'keep'],
  despite: ['barred-team', 'unreadable'],
} as const;

const OBSTACLES = {
  'barred-team':
    'A team that was barred from the duplicate cares for the surviving record, so nothing was copied.',
  unreadable: "You cannot open all of the duplicate's entries.",
};

export const mergeCommand: Command = {
  name: 'merge',
  summary: 'finish merging a record that was closed as a duplicate',
  description: `
Moves the duplicate's teams and entries to the surviving record, and lists what is left. Run it again to resume.

Exit codes: 0 the merge is finished; 3 something is left to copy or to decide.`,
  arguments: { '<duplicate>': "the duplicate's account number" },
  options: {
    '--shares <choice>': { description: "decide about the duplicate's shares", choices: CHOICES.shares },
    '--limits <choice>': { description: 'decide about its alert limits', choices: CHOICES.limits },
    '--devices <choice>': { description: 'decide about its devices', choices: CHOICES.devices },
    '--confirm': 'accept what is left; each of the three options above implies it',
    '--despite <obstacle>': { description: 'go on despite this obstacle', choices: CHOICES.despite },
    '--dry-run': 'change nothing',
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: asPerson(merge),
};

export async function merge(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const {
    options,
    io,
    positionals: [duplicate = ''],
  } = args;
  if (!/^[0-9a-f]{64}$/.test(duplicate)) throw new UsageError('an account number has 64 hexadecimal digits');
  const decisions = {
    shares: options.choice('shares', CHOICES.shares),
    limits: options.choice('limits', CHOICES.limits),
    devices: options.choice('devices', CHOICES.devices),
  };
  const { signal } = io;
  const despite = options.choice('despite', CHOICES.despite);
  const { left, survivor, ...result } = await client.cards.merge(fromHex(duplicate), {
    signal,
    dryRun: options.flag('dry-run'),
    despite,
    ...((options.flag('confirm') || Object.values(decisions).some(Boolean)) && { decisions }),
  });
  const { hasLimits, studies: refused, ...ids } = { ...left, shares: left.shares.map(({ grant }) => grant) };
  const studies = refused.map(({ grant }) => toHex(grant));
  const lists = Object.entries(ids).map(([kind, some]) => [kind, some.map((id) => toHex(id))] as const);
  const hasReturned = despite === 'unreadable' && result.obstacle === null && !options.flag('dry-run');
  const earlier =
    result.obstacle === 'unreadable' || despite === 'unreadable'
      ? await client.cards.listReturning(fromHex(duplicate), { signal })
      : [];
  const returning = earlier.map(
    ({ title, isMedicine }) =>
      `${oneLine(renderPhraseInline(title, ENGLISH_DISPLAY_MESSAGES))}${isMedicine ? ' (may have been stopped)' : ''}`,
  );
  const lines = [
    `The merge into ${toHex(survivor)} is ${result.isFinished ? '' : 'not '}finished. Entries copied now: ${result.copied}.`,
    ...(result.obstacle ? [OBSTACLES[result.obstacle]] : []),
    ...returning.map(
      (entry) =>
        `${hasReturned ? 'Check this earlier version, which was copied instead' : '"--despite unreadable" makes this earlier version current again'}: ${entry}`,
    ),
    ...lists.flatMap(([kind, some]) =>
      some.length > 0 ? `Left with the duplicate, ${kind}: ${some.join(' ')}` : [],
    ),
    ...studies.map((grant) => `A study that the patient refused still has the surviving record: ${grant}`),
    ...(hasLimits ? ['The duplicate has its own alert limits.'] : []),
  ];
  const json = {
    ...result,
    ...(returning.length > 0 && { returning }),
    survivor: toHex(survivor),
    left: { ...Object.fromEntries(lists), studies, hasLimits },
  };
  printResult(args, json, `${lines.join('\n')}\n`);
  return result.isFinished ? EXIT.ok : EXIT.degraded;
}
