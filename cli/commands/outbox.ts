import { resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { decodeTextFile, parseJsonFile } from '#base';
import { DRAFT_BYTES_MAX, toHex, utf8 } from '#crypto';
import {
  ClientError,
  isTransientError,
  prepareResource,
  type OutboxEntry,
  type PhrClient,
} from '#client/sdk';
import {
  createRecordContext,
  displayResource,
  isObject,
  parseResource,
  readerMessages,
  renderDisplayLine,
} from '#client/clinical';
import {
  EXIT,
  JSON_OPTION,
  printResult,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import {
  openPersonClient,
  PERSON_OPTIONS,
  prepareSignIn,
  RETRY_OPTION,
  retryTimeoutOption,
} from '../connect.ts';
import { LOCAL_CODES_OPTION } from '../local-codes.ts';
import { readSmallFile } from '../files/small-file.ts';
import { PATIENT_OPTION } from '../filter-options.ts';
import { warnOfRestart } from '../write-journal.ts';

const RETRY_MS = 5_000;
const OPTIONS = { ...JSON_OPTION, ...LOCAL_CODES_OPTION, ...PERSON_OPTIONS };

export const outboxCommand: Command = {
  name: 'outbox',
  summary: 'save notes and readings while your institution is disconnected',
  description: `
An entry that the network cannot confirm waits, encrypted, in --offline-dir. Nobody else can see it and it raises no alert
until it is stored: by "phr outbox send", or by your next command with this directory once the network is back.

Exit codes: 0 stored, 3 not yet confirmed, 1 an entry cannot be stored.`,
  subcommands: [
    {
      name: 'add',
      summary: 'store a FHIR resource now, or keep it until the network is back',
      description:
        'Stores a FHIR resource, or keeps it in the outbox. Adding the same resource again does not store it twice.',
      arguments: { '<file>': 'one FHIR R4 resource in JSON, of less than 256 KiB' },
      options: { ...PATIENT_OPTION, ...OPTIONS },
      run: withOutbox(add),
    },
    {
      name: 'list',
      summary: 'show the entries that are not stored; --json includes their resources',
      options: OPTIONS,
      run: withOutbox(async (client, args) =>
        report(args, 0, await client.outbox.list({ signal: args.io.signal })),
      ),
    },
    {
      name: 'send',
      summary: 'wait for the network, then send all entries and queued audit entries',
      options: { ...RETRY_OPTION, ...OPTIONS },
      run: send,
    },
    {
      name: 'discard',
      summary: 'delete an entry without storing it',
      arguments: { '<id>': 'an id from "phr outbox list"' },
      options: OPTIONS,
      run: withOutbox(discard),
    },
  ],
};

function withOutbox(action: (client: PhrClient, args: CommandArgs) => Promise<ExitCode>) {
  return async (args: CommandArgs): Promise<ExitCode> => {
    args.options.requiredPath('offline-dir');
    return await action(await openPersonClient(args), args);
  };
}

async function add(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const { options, positionals, io } = args;
  const { signal } = io;
  const bytes = readResourceFile(resolve(io.cwd, positionals[0] ?? ''));
  const resource = parseResource(bytes);
  const named = options.id('patient');
  const { patient, records } = await prepareResource(client, resource, {
    signal,
    ...(named && { patient: named }),
  });
  // Use the file's raw bytes, which preserve the precision of decimals.
  const exact = records.map((record) => ({ ...record, resource: bytes }));
  const result = await client.outbox.save(
    { patient, records: exact, key: JSON.stringify(resource) },
    { signal },
  );
  if (result.kind !== 'stored') return report(args, 0, [result]);
  await warnOfRestart(client, io);
  return report(args, 1, []);
}

/** Reads a resource as UTF-8 without a byte order mark. */
function readResourceFile(file: string): Uint8Array {
  try {
    const text = decodeTextFile(readSmallFile(file, DRAFT_BYTES_MAX, 'the resource'));
    const json = parseJsonFile(text);
    if (isObject(json) && typeof json['resourceType'] === 'string') return utf8(text);
  } catch (error) {
    throw error instanceof SyntaxError ? new Error(`The file is ${error.message}.`) : error;
  }
  throw new Error('The file must hold one FHIR resource, with a resourceType.');
}

async function signInWhenReachable(args: CommandArgs, untilMs: number): Promise<PhrClient> {
  const signIn = await prepareSignIn(args);
  for (let round = 0; ; round += 1) {
    try {
      return await signIn();
    } catch (error) {
      const isDown = error instanceof ClientError && error.code === 'unreachable';
      if (!isDown || performance.now() >= untilMs) throw error;
    }
    if (round === 0) args.io.err('Waiting for the node. You can interrupt this and run it again later.\n');
    await setTimeout(RETRY_MS, undefined, { signal: args.io.signal });
  }
}

async function send(args: CommandArgs): Promise<ExitCode> {
  args.options.requiredPath('offline-dir');
  const { signal } = args.io;
  const untilMs = performance.now() + retryTimeoutOption(args.options);
  const client = await signInWhenReachable(args, untilMs);
  const { outbox, records } = client;
  for (const { id } of await outbox.list({ signal })) await outbox.retry(id);
  for (let stored = 0, round = 0; ; round += 1) {
    stored += (await outbox.flush({ signal })).length;
    const left = await outbox.list({ signal });
    const isAuditWaiting = await records.flushReports({ signal }).then(() => false, isTransientError);
    const isDone = !isAuditWaiting && !left.some(isWaiting);
    if (isDone) await warnOfRestart(client, args.io);
    if (isDone || performance.now() >= untilMs) {
      const exit = report(args, stored, left);
      const accesses = await records.pendingReports();
      if (accesses > 0) args.io.err(`Accesses that are not in the patients' audit logs yet: ${accesses}\n`);
      return exit === EXIT.ok && accesses > 0 ? EXIT.degraded : exit;
    }
    if (round === 0) args.io.err('Waiting for the network. You can interrupt this and run it again later.\n');
    await setTimeout(RETRY_MS, undefined, { signal });
  }
}

async function discard({ outbox }: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const entry = (await outbox.list({ signal: args.io.signal })).find(({ id }) => id === args.positionals[0]);
  if (entry === undefined) throw new UsageError('your outbox has no entry with this id');
  await outbox.discard(entry.id);
  return printResult(args, { discarded: entry.id }, 'Deleted from the outbox.\n');
}

const isWaiting = (entry: OutboxEntry): boolean => entry.kind === 'pending' && entry.refusal === null;

function report(args: CommandArgs, stored: number, left: readonly OutboxEntry[]): ExitCode {
  const lines = [
    ...(stored === 0 ? [] : [`Stored ${stored} ${stored === 1 ? 'entry' : 'entries'}.`]),
    ...left.flatMap(entryLines),
  ];
  if (left.some(isWaiting))
    lines.push('Unconfirmed entries are only on this machine. Run "phr outbox send" to store them.');
  printResult(
    args,
    { stored, entries: left.map(entryJson) },
    `${lines.join('\n') || 'The outbox is empty.'}\n`,
  );
  if (left.length === 0) return EXIT.ok;
  return left.every(isWaiting) ? EXIT.degraded : EXIT.error;
}

function resourceLine(resource: unknown): string {
  const context = createRecordContext([resource], { nowMs: Date.now(), calendar: 'reader' });
  return renderDisplayLine(displayResource(resource, context), readerMessages());
}

function entryLines(entry: OutboxEntry): string[] {
  if (entry.kind === 'unreadable')
    return [`${entry.id}  CANNOT BE OPENED: it is damaged, or needs keys that you no longer have`];
  const { id, patient, records, createdAtMs, isUrgent, refusal } = entry;
  return [
    `${id}  ${refusal === null ? 'NOT YET CONFIRMED' : `CANNOT BE STORED: see "phr explain ${refusal}"`}`,
    `  written ${new Date(createdAtMs).toISOString()} for patient ${toHex(patient)}`,
    ...records.map(({ resource }) => `  ${resourceLine(parseResource(resource))}`),
    ...(isUrgent ? ['  URGENT VALUE. Nobody has been told: phone the care team now.'] : []),
    ...(entry.isUnchecked
      ? ['  NOT CHECKED against personal alert limits. If a value worries you, phone the care team.']
      : []),
  ];
}

function entryJson(entry: OutboxEntry): object {
  if (entry.kind === 'unreadable') return entry;
  const { patient, records, ...rest } = entry;
  return {
    ...rest,
    patient: toHex(patient),
    resources: records.map(({ resource }) => parseResource(resource)),
  };
}
