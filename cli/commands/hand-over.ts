import { MINUTE_MS, sleep } from '#base';
import { equalBytes, toHex } from '#crypto';
import {
  readableProfile,
  type HandOver,
  type HandOverStep,
  type HandOverTask,
  type HandOverWait,
  type PhrClient,
} from '#client/sdk';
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
import { withProgress } from '../terminal/progress.ts';
import { minuteText, oneLine, plural } from './member/proposal-text.ts';
import { OBSTACLE_TEXTS } from './move.ts';

const STEP_TEXTS: Record<HandOverStep, { title: string; done: string; next: string }> = {
  'hand-over': {
    title: 'Step 1 of 4: hand the patients to the successor',
    done: 'Handed over',
    next: 'An administrator of your institution runs this command next.',
  },
  ask: {
    title: "Step 2 of 4: ask for the patients' moves",
    done: 'Asked to move',
    next: "Nothing notifies the patients, so write to them. An administrator of the successor's institution runs this command next, after three days.",
  },
  receive: {
    title: 'Step 3 of 4: receive the patients',
    done: 'Received',
    next: 'A doctor of the successor runs this command next.',
  },
  fill: { title: "Step 4 of 4: add the names to the successor's list", done: 'Added the names of', next: '' },
};

const WAIT_TEXTS: Record<HandOverWait, string> = {
  'not-handed-over': 'a doctor of the closing team to hand them over',
  'not-asked': 'an administrator to ask for their move',
  'not-due': 'the end of the three days',
  'hourly-limit': "the next hour's identity checks",
};

const TASK_TEXTS: Record<HandOverTask, string> = {
  ...OBSTACLE_TEXTS,
  'needs-vote':
    'A closed record can be handed over only once the members have voted for version 7 of the rules.',
  'temporary-care':
    'This is not their home team. Refer or discharge them on the Care teams tab of the chart.',
  'successor-barred': 'They have barred the successor. Ask them to choose another home team.',
  'one-stay':
    'They were enrolled for one stay. Their own practice must become their home team, with their card, before they can move.',
  'left-behind':
    'Their home team has left the network. Another team must admit them with their card; see docs/MOVING.md.',
  'details-needed':
    'Their details could not be sent. The receiver enters them from the chart, with "phr move receive".',
  'identity-check':
    'They or their guardian asked to move. See an identity document, then run "phr move receive".',
  'possible-duplicate':
    'Somebody with the same name and date of birth is registered. Have a doctor compare the charts. Save this list: it is shown only once.',
  'not-findable':
    "A search by name does not find them. Save their details again under People, with a date of birth, or merge their record with a namesake's.",
  'name-missing': 'Their name could not be read from the chart. Open it, and add their details.',
  failed: 'The step failed. Run this command again, or look up the code with "phr explain".',
};

export const handOverCommand: Command = {
  name: 'hand-over',
  summary: "give a closing team's patients to its successor",
  description: `
Does your step of a handover, once two administrators have named the team's successor. Four people run it in turn: a doctor
of the closing team, an administrator of its institution, three days later an administrator of the successor's institution,
and a doctor of the successor. It finds its work on the ledger, so run it again after an interruption. It lists the patients
who need manual work. Moves need version 7 of the rules. See docs/MOVING.md.

Exit codes: 0 your step is complete; 3 some patients are waiting or need manual work.`,
  options: {
    '--team <id>': 'the closing team; needed if you take part in several handovers',
    '--wait': 'when receiving, keep running through the three days and the limit of 120 patients an hour',
    '--yes': 'hand the patients over without asking',
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: asPerson(handOver),
};

type Succession = Awaited<ReturnType<PhrClient['teams']['successions']>>[number];

export async function handOver(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const succession = await chooseSuccession(client, args);
  if (!(await confirm(client, succession, args))) return EXIT.error;
  const { team, successor } = succession;
  // No later run finds these again, so they are printed before a wait and after a failure.
  const unshown: HandOver['manual'] = [];
  const showDuplicates = (): void => io.err(manualText(unshown.splice(0)));
  const run = (): Promise<HandOver> =>
    withProgress(io, options.flag('json'), ({ show }) =>
      client.teams.handOver(team.id, {
        signal: io.signal,
        onProgress: ({ step, done, total }) => show?.(() => `${STEP_TEXTS[step].title}  ${done} of ${total}`),
        onDuplicate: (row) => void unshown.push(row),
      }),
    ).catch((error: unknown) => {
      showDuplicates();
      throw error;
    });
  let all = await run();
  for (let nextMs = nextTimeOf(all); options.flag('wait') && nextMs !== undefined; nextMs = nextTimeOf(all)) {
    showDuplicates();
    io.err(
      `Received ${all.done.length}, and ${all.waiting.length} are waiting. Continuing at ${minuteText(nextMs)}.\n`,
    );
    // This machine's clock may be ahead of the ledger's.
    await sleep(Math.max(MINUTE_MS, nextMs - Date.now()), io.signal);
    all = combine(all, await run());
  }
  for (const id of new Set(all.unchecked.map((one) => toHex(one))))
    io.err(`Warning: institution ${id.slice(0, 16)} could not be searched for second registrations.\n`);
  printResult(args, jsonOf(succession, all), textOf(all, equalBytes(team.home, successor.home)));
  return all.waiting.length + all.manual.length > 0 ? EXIT.degraded : EXIT.ok;
}

const combine = (earlier: HandOver, later: HandOver): HandOver => ({
  ...later,
  done: [...earlier.done, ...later.done],
  manual: [...earlier.manual.filter(({ reason }) => reason === 'possible-duplicate'), ...later.manual],
  unchecked: [...earlier.unchecked, ...later.unchecked],
});

/** Administrators name the successor, but a doctor gives it the keys, and cannot take them back. */
async function confirm(
  client: PhrClient,
  { team, successor, step }: Succession,
  { options, io }: CommandArgs,
): Promise<boolean> {
  if (step !== 'hand-over' || options.flag('json')) return true;
  const call = { signal: io.signal };
  const [from, to, members, leads] = await Promise.all([
    client.teams.nameOf(team, call),
    client.teams.nameOf(successor, call),
    client.consortium.members(call),
    Promise.all(
      successor.members
        .filter(({ isLead }) => isLead)
        .map(async ({ person }) => {
          const found = await client.people.find(person, call);
          const profile = found && (await readableProfile(client, found, call));
          return profile ? `${profile.given} ${profile.family}` : toHex(person);
        }),
    ),
  ]);
  const place = members.find(({ id }) => equalBytes(id, successor.home))?.name ?? 'a former member';
  io.err(`${oneLine(`Handing over from "${from}" to "${to}" at ${place}, led by ${leads.join(', ')}.`)}\n`);
  if (io.ask === undefined || options.flag('yes')) return true;
  const answer = await io.ask(
    "That team gets your patients' whole records, and yours loses them. Continue? [y/N] ",
  );
  if (/^y(?:es)?$/i.test(answer.trim())) return true;
  io.err('Nobody was handed over.\n');
  return false;
}

async function chooseSuccession(client: PhrClient, { options, io }: CommandArgs): Promise<Succession> {
  const call = { signal: io.signal };
  const named = options.id('team');
  const all = await client.teams.successions(call);
  const exact = named && all.find(({ team }) => equalBytes(team.id, named));
  if (exact) return exact;
  // The successor's people know their own team's id best.
  const found = all.filter(({ successor }) => named === undefined || equalBytes(successor.id, named));
  const [only, ...others] = found;
  if (only && others.length === 0) return only;
  if (only === undefined)
    throw new UsageError(
      `you have no step in ${named ? 'a handover of that team' : 'any handover'}: two administrators first name the successor under People → Care teams`,
    );
  const names = await Promise.all(
    found.map(async ({ team }) => `${toHex(team.id)} (${oneLine(await client.teams.nameOf(team, call))})`),
  );
  throw new UsageError(`several teams are closing: choose one with --team from ${names.join(', ')}`);
}

function nextTimeOf({ waiting }: Pick<HandOver, 'waiting'>): number | undefined {
  const earliestMs = waiting.reduce((least, { untilMs }) => Math.min(least, untilMs ?? Infinity), Infinity);
  return earliestMs < Infinity ? Math.ceil(earliestMs / MINUTE_MS) * MINUTE_MS : undefined;
}

const jsonOf = ({ team, successor }: Succession, { step, done, waiting, manual }: HandOver): object => ({
  team: toHex(team.id),
  successor: toHex(successor.id),
  step,
  done: done.map((patient) => toHex(patient)),
  waiting: waiting.map(({ patient, reason, untilMs }) => ({
    patient: toHex(patient),
    reason,
    until: untilMs === null ? null : new Date(untilMs).toISOString(),
  })),
  manual: manual.map(({ patient, reason, error, matches }) => ({
    patient: toHex(patient),
    reason,
    error: error && (error.reason ?? error.code),
    matches: matches?.map((id) => toHex(id)),
  })),
});

function textOf({ step, done, waiting, manual }: HandOver, isWithinInstitution: boolean): string {
  const texts = STEP_TEXTS[step];
  const next =
    step === 'ask' && isWithinInstitution ? `Nobody has to move. ${STEP_TEXTS.receive.next}` : texts.next;
  const waits = [...Map.groupBy(waiting, ({ reason }) => reason)].map(([reason, rows]) => {
    const fromMs = nextTimeOf({ waiting: rows });
    const again = fromMs === undefined ? '' : ` Run this again from ${minuteText(fromMs)}, or add --wait.`;
    return `Waiting for ${WAIT_TEXTS[reason]}: ${plural(rows.length, 'patient')}.${again}\n`;
  });
  const isComplete = waiting.length + manual.length === 0;
  return [
    `${texts.title}\n`,
    done.length > 0 ? `${texts.done} ${plural(done.length, 'patient')}.\n` : '',
    ...waits,
    isComplete ? 'Nothing is left to do in this step.\n' : '',
    manualText(manual),
    next && (isComplete || done.length > 0) ? `\n${next}\n` : '',
  ].join('');
}

function manualText(manual: HandOver['manual']): string {
  const groups = [...Map.groupBy(manual, ({ reason }) => reason)].map(([reason, rows]) => {
    const lines = rows.map(({ patient, error, matches = [] }) => {
      const notes = error ? [error.reason ?? error.code] : matches.map((id) => `matches ${toHex(id)}`);
      return `  ${[toHex(patient), ...notes].join('  ')}\n`;
    });
    return `\nManual work for ${plural(rows.length, 'patient')} (${reason}):\n${TASK_TEXTS[reason]}\n${lines.join('')}`;
  });
  return groups.join('');
}
