import { toHex } from '#crypto';
import type { HeldDetail, HeldList, HeldMessage } from '#servers/hl7';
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
import { readFirstLine } from '../../files/small-file.ts';
import { stripControlCharacters } from '../../terminal/text.ts';
import { parseWebhook } from './hl7-listener.ts';

const URL_DEFAULT = 'http://127.0.0.1:7490/fhir';
const OPTIONS = {
  '--url <url>': { description: `address of the FHIR server (default: ${URL_DEFAULT})`, env: 'PHR_FHIR_URL' },
  '--token-file <file>': "file with the server's token; without it, the token is read from PHR_FHIR_TOKEN",
  ...JSON_OPTION,
};
const ID = { '<id>': 'a number from "phr hl7 list"' };

export const hl7Command: Command = {
  name: 'hl7',
  summary: 'review the HL7 v2 messages that a FHIR server holds',
  description: `
"phr fhir --hl7-port" holds each message that it cannot file safely. These commands work on the queue of a running server.
docs/HL7.md explains the reasons.`,
  subcommands: [
    {
      name: 'list',
      summary: 'list held messages, urgent ones first; exits with 3 if any is urgent',
      options: {
        '--number <number>': 'list the held and parked messages with this patient number instead',
        ...OPTIONS,
      },
      run: list,
    },
    {
      name: 'show',
      summary: 'show a message and the patients it may be about',
      arguments: ID,
      options: OPTIONS,
      run: show,
    },
    {
      name: 'file',
      summary: 'file a message for a patient whose identity you have checked',
      arguments: ID,
      options: {
        '--patient <id>': required("the patient's account number"),
        '--overrule':
          'file it despite the conflict that "phr hl7 list" names, such as a result that may be newer',
        '--confirm <reasons>': 'file it despite these conflicts, which a refused attempt names',
        ...OPTIONS,
      },
      run: (args) =>
        resolve(args, [
          ['patient', toHex(args.options.requiredId('patient'))],
          ['overrule', String(args.options.flag('overrule'))],
          ...(args.options.text('confirm')?.split(',') ?? []).map((reason): [string, string] => [
            'overrule',
            reason,
          ]),
        ]),
    },
    {
      name: 'discard',
      summary: 'delete messages without filing them',
      arguments: { '<ids...>': 'numbers from "phr hl7 list"' },
      options: OPTIONS,
      run: (args) => resolve(args, { discard: 'true' }),
    },
    {
      name: 'test-pager',
      summary: "send a test call to the pager; run it on the server's machine",
      options: {
        '--hl7-alert-url <url>': {
          description: 'the webhook that "phr fhir" calls',
          env: 'PHR_HL7_ALERT_URL',
        },
        ...JSON_OPTION,
      },
      run: testPager,
    },
  ],
};

async function testPager(args: CommandArgs): Promise<ExitCode> {
  const webhook = parseWebhook(args.options.text('hl7-alert-url'));
  if (webhook === undefined)
    throw new UsageError('give the webhook with --hl7-alert-url or PHR_HL7_ALERT_URL');
  const { callPager } = await import('#servers/hl7');
  const text = 'This is a test of the pager for urgent HL7 results. No action is needed.';
  if ((await callPager(webhook, text, args.io.signal)) === 'failed')
    throw new Error('the webhook did not accept the call: check its address and the pager service');
  return print(args, { text }, [
    'The webhook accepted the call. The pager works only if the person on call received this text:',
    `  ${text}`,
  ]);
}

async function list(args: CommandArgs): Promise<ExitCode> {
  const number = args.options.text('number');
  const pageAt = (offset: number): Promise<HeldList> =>
    request<HeldList>(args, `?offset=${offset}`, number === undefined ? undefined : { number });
  let page = await pageAt(0);
  const messages = [...page.messages];
  while (page.next !== null) {
    page = await pageAt(page.next);
    messages.push(...page.messages);
  }
  const { held, urgent, queued, parked } = page;
  const total = `${held} held, ${urgent} of them urgent; ${queued} still being filed; ${parked} parked`;
  print(args, { held, urgent, queued, parked, messages }, [...messages.flatMap(summaryLines), total]);
  return urgent > 0 ? EXIT.degraded : EXIT.ok;
}

async function show(args: CommandArgs): Promise<ExitCode> {
  const detail = await request<HeldDetail>(args, pathOf(args.positionals[0] ?? ''));
  const { candidates, segments } = detail;
  const people = (candidates ?? []).flatMap(({ id, name, details }) => [
    `Possible patient: ${name}, ${details}`,
    `  --patient ${id}`,
  ]);
  const nobody =
    candidates === null ? 'Patients could not be looked up.' : 'No matching patient was found in your care.';
  return print(args, detail, [
    ...summaryLines(detail),
    '',
    ...segments,
    '',
    ...(people.length > 0 || !detail.canBeFiled ? people : [nobody]),
  ]);
}

type Form = Record<string, string> | [name: string, value: string][];

async function resolve(args: CommandArgs, form: Form): Promise<ExitCode> {
  for (const path of args.positionals.map(pathOf)) {
    const answer = await request<{ text: string }>(args, path, form);
    print(args, answer, [answer.text]);
  }
  return EXIT.ok;
}

function pathOf(id: string): string {
  if (!/^\d+$/.test(id)) throw new UsageError('name a message by its number in "phr hl7 list"');
  return `/${id}`;
}

const summaryLines = ({
  id,
  isUrgent,
  title,
  received,
  patient,
  reason,
  explanation,
}: HeldMessage): string[] => [
  `${id}  ${isUrgent ? 'URGENT  ' : ''}${title}, received ${received}`,
  `  ${patient.name}, ${patient.details}`,
  `  ${reason === 'parked' ? 'parked' : 'held'} because ${explanation}`,
];

const print = (args: CommandArgs, result: unknown, lines: readonly string[]): ExitCode =>
  printResult(
    args,
    result,
    lines.map((line) => `${stripControlCharacters(line.replaceAll('\n', ' '))}\n`).join(''),
  );

async function request<T>({ options, io }: CommandArgs, path: string, form?: Form): Promise<T> {
  const base = (options.text('url') ?? URL_DEFAULT).replace(/\/$/, '');
  if (!/^https?:\/\/[^\s?#]+\/fhir$/.test(base))
    throw new UsageError(`--url takes an address such as ${URL_DEFAULT}`);
  const file = options.path('token-file');
  const token = file === undefined ? process.env['PHR_FHIR_TOKEN'] : readFirstLine(file);
  if (!token) throw new UsageError("give the server's token with --token-file or PHR_FHIR_TOKEN");
  const response = await fetch(`${base}/staff/hl7${path}`, {
    headers: { authorization: `Bearer ${token}`, accept: 'application/json' },
    redirect: 'manual',
    signal: io.signal,
    ...(form && { method: 'POST', body: new URLSearchParams(form) }),
  }).catch((cause: unknown) => {
    io.signal.throwIfAborted();
    throw new Error('the FHIR server does not answer: check that it is running, and check --url', { cause });
  });
  const { status, headers } = response;
  if (headers.get('content-type') !== 'application/json') {
    await response.body?.cancel();
    const advice =
      status === 404 ? 'start it with --hl7-port' : status < 500 ? 'check --url and the token' : 'try again';
    throw new Error(`the FHIR server at ${new URL(base).host} answered ${status}: ${advice}`);
  }
  const answer = (await response.json()) as T & { text?: string };
  if (!response.ok) throw new Error(answer.text);
  return answer;
}
