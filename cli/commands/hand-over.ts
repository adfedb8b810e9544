import { MINUTE_MS, sleep } from '#base';
import { equalBytes, toHex } from '#crypto';
import type { HandOver, HandOverStep, HandOverTask, HandOverWait, PhrClient } from '#client/sdk';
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
    next: 'If the successor is at another institution, an administrator of yours runs this command next. Otherwise a doctor of the successor does.',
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
    'Their name or date of birth could not be sent. The receiver enters both from the chart, with "phr move receive".',
  'identity-check':
    'They or their guardian asked to move. See an identity document, then run "phr move receive".',
  'possible-duplicate':
    'Somebody with the same name and date of birth is registered. Have a doctor compare the charts. Save this list: it is shown only once.',
  'not-findable':
    "A search by name does not find them. Save their details again under People, or merge their record with a namesake's.",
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
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: asPerson(handOver),
};

export async function handOver(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const team = await closingTeam(client, args);
  const run = (): Promise<HandOver> =>
    withProgress(io, options.flag('json'), ({ show }) =>
      client.teams.handOver(team, {
        signal: io.signal,
        onProgress: ({ step, done, total }) => show?.(() => `${STEP_TEXTS[step].title}  ${done} of ${total}`),
      }),
    );
  let result = await run();
  const done = [...result.done];
  const duplicates: HandOver['manual'] = [];
  for (
    let nextMs = nextTimeOf(result);
    options.flag('wait') && nextMs !== undefined;
    nextMs = nextTimeOf(result)
  ) {
    // Only this pass knows them, and the command may be interrupted while it waits.
    const found = result.manual.filter(({ reason }) => reason === 'possible-duplicate');
    io.err(manualText(found));
    duplicates.push(...found);
    io.err(
      `Received ${done.length}, and ${result.waiting.length} are waiting. Continuing at ${minuteText(nextMs)}.\n`,
    );
    // This machine's clock may be ahead of the ledger's.
    await sleep(Math.max(MINUTE_MS, nextMs - Date.now()), io.signal);
    result = await run();
    done.push(...result.done);
  }
  const all = { ...result, done, manual: [...duplicates, ...result.manual] };
  printResult(args, jsonOf(team, all), textOf(all));
  return all.waiting.length + all.manual.length > 0 ? EXIT.degraded : EXIT.ok;
}

async function closingTeam(client: PhrClient, { options, io }: CommandArgs): Promise<Uint8Array> {
  const call = { signal: io.signal };
  const named = options.id('team');
  const all = await client.teams.successions(call);
  if (named && all.some(({ team }) => equalBytes(team.id, named))) return named;
  // The successor's people know their own team's id best.
  const found = all.filter(({ successor }) => named === undefined || equalBytes(successor.id, named));
  const [only, ...others] = found;
  if (only && others.length === 0) return only.team.id;
  if (only === undefined) {
    if (named) return named;
    throw new UsageError(
      'you have no step in any handover: two administrators first name the successor under People → Care teams',
    );
  }
  const names = await Promise.all(
    found.map(async ({ team }) => `${toHex(team.id)} (${oneLine(await client.teams.nameOf(team, call))})`),
  );
  throw new UsageError(`several teams are closing: choose one with --team from ${names.join(', ')}`);
}

function nextTimeOf({ waiting }: Pick<HandOver, 'waiting'>): number | undefined {
  const earliestMs = waiting.reduce((least, { untilMs }) => Math.min(least, untilMs ?? Infinity), Infinity);
  return earliestMs < Infinity ? Math.ceil(earliestMs / MINUTE_MS) * MINUTE_MS : undefined;
}

const jsonOf = (team: Uint8Array, { step, done, waiting, manual }: HandOver): object => ({
  team: toHex(team),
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

function textOf({ step, done, waiting, manual }: HandOver): string {
  const texts = STEP_TEXTS[step];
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
    texts.next && (isComplete || done.length > 0) ? `\n${texts.next}\n` : '',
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
