import { generateKeyPairSync } from 'node:crypto';
import { closeSync, existsSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { HOUR_MS } from '#base';
import type { ClientKey, PullProblem, PullResult, RemoteServer, TokenSource } from '#servers/fhir';
import { isSecureOrigin } from '#client/sdk';
import { lockDirectory } from '#storage';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  printResult,
  required,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { readFirstLine, readSmallTextFile, writeNewPrivateFile } from '../../files/small-file.ts';
import { withProgress } from '../../terminal/progress.ts';
import { requireOwner } from '../../files/owner.ts';

const HOURS_DEFAULT = 24;
const REPORT_FILE = 'not-stored.ndjson';
const WEEKLY_TEXTS = {
  done: 'The weekly full export was compared too.',
  waiting: 'The source is still making the weekly full export. A later run collects it.',
  failed: 'The weekly full export failed or was incomplete. A later run repeats it.',
};
const KEY_ID_OPTION = {
  '--key-id <kid>': "the key's id at the server (default: its own id, or its thumbprint)",
};

const keyCommand: Command = {
  name: 'key',
  summary: 'print the public key to register at the source, creating the key if it is missing',
  arguments: { '<file>': 'the private key' },
  options: KEY_ID_OPTION,
  async run(args) {
    const file = resolve(args.io.cwd, args.positionals[0] ?? '');
    if (!existsSync(file)) {
      const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-384' });
      writeNewPrivateFile(file, privateKey.export({ type: 'pkcs8', format: 'pem' }));
    }
    const { publicKeySet } = await import('#servers/fhir');
    args.io.out(jsonLine(publicKeySet(await readKey(file, args))));
    return EXIT.ok;
  },
};

const fromCommand: Command = {
  name: 'from',
  summary: "copy an export into the records of your server's patients",
  description: `
Asks the source for a Bulk Data export and writes it through a running "phr fhir". A resource is stored only if its patient
is a certain match there. The first run copies everything, and later runs copy changes. Once a week a run also compares a
full export, and withdraws what the source has deleted or marks what it no longer exports. If a run is interrupted, run the
same command again to resume it.

Exits with 3 if anything is not stored; ${REPORT_FILE} in the state directory lists it. See docs/INTEGRATION.md.`,
  arguments: { '<source>': "the other server's FHIR base URL" },
  options: {
    '--state <directory>': required(
      'where to record what was copied; use a separate one for each source and selection',
    ),
    '--group <id>': "export this Group's patients (default: all patients)",
    '--type <types>': 'resource types besides Patient, separated by commas (default: all)',
    '--full': 'match every patient again, and request a full export before the changes',
    '--restart': 'abandon an export that an earlier run left unfinished, and ask for a new one',
    '--client-id <id>': 'your client id at the source, for SMART backend services',
    '--key <file>': 'private RSA or P-384 key, as PEM, JWK or JWK Set',
    ...KEY_ID_OPTION,
    '--scope <scopes>': 'scopes to ask the source for (default: reading every type)',
    '--token-url <url>': "the source's token endpoint, if it publishes no SMART configuration",
    '--token-file <file>': 'bearer token for the source, instead of --client-id',
    '--allow-origin <origin>': {
      description:
        "another origin that may be contacted and sent the source's token, such as its file server",
      repeatable: true,
    },
    '--to <url>': required('base URL of your "phr fhir"'),
    '--to-client-id <id>': 'your client id at your "phr fhir", used with the same --key',
    '--to-token-file <file>': 'bearer token for your "phr fhir", instead of --to-client-id',
    '--hours <n>': `stop after this long (default: ${HOURS_DEFAULT})`,
    ...JSON_OPTION,
  },
  run: pull,
};

export const pullCommand: Command = {
  name: 'pull',
  summary: 'copy records from another FHIR server with Bulk Data export',
  subcommands: [keyCommand, fromCommand],
};

async function pull(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const group = options.text('group');
  if (group !== undefined && !/^\w[\w.-]*$/.test(group))
    throw new UsageError('--group takes an id, without "Group/"');
  const types = options
    .text('type')
    ?.split(',')
    .map((type) => type.trim())
    .toSorted();
  if (types?.some((type) => !/^[A-Z][A-Za-z]+$/.test(type)))
    throw new UsageError('--type takes resource types, such as Observation,Condition');
  const hours = options.integer('hours', { min: 1, max: 500 }) ?? HOURS_DEFAULT;
  const deadline = AbortSignal.timeout(hours * HOUR_MS);
  const servers = await serversOf(args, AbortSignal.any([io.signal, deadline]));
  const { notReady, pullExport, PullState } = await import('#servers/fhir');
  const directory = options.requiredPath('state');
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  requireOwner(directory);
  const unlock = lockDirectory(directory);
  let state: InstanceType<typeof PullState> | undefined;
  try {
    const file = join(directory, 'pull.sqlite');
    writeFileSync(file, '', { flag: 'a', mode: 0o600 });
    state = new PullState(
      file,
      JSON.stringify({ from: servers.source.base, group, types, to: servers.destination.base }),
    );
    const init = {
      ...servers,
      state,
      group,
      types,
      isFull: options.flag('full'),
      isRestart: options.flag('restart'),
    };
    const result = await withProgress(io, options.flag('json'), ({ show }) =>
      pullExport({ ...init, onProgress: (text) => show?.(() => text) }),
    );
    return await report(args, result, state.problems(), join(directory, REPORT_FILE));
  } catch (cause) {
    if (!deadline.aborted) throw cause;
    const job = state?.job('incremental-export') ?? state?.job('full-export');
    const advice = job === undefined ? '' : ` (${notReady(job.askedMs)})`;
    throw new Error(`the --hours limit was reached; run the same command again to resume${advice}`, {
      cause,
    });
  } finally {
    state?.close();
    unlock();
  }
}

async function serversOf(
  args: CommandArgs,
  signal: AbortSignal,
): Promise<Record<'source' | 'destination', RemoteServer>> {
  const { options, positionals } = args;
  const from = secureUrl(positionals[0] ?? '', 'the source');
  const to = secureUrl(options.requiredText('to'), '--to');
  if (from === to) throw new UsageError('the source and --to are the same server');
  if (from.endsWith('$export'))
    throw new UsageError('the source is a base URL, without $export; choose a Group with --group');
  const tokenUrl = options.text('token-url');
  const origins = [
    ...options.list('allow-origin').map((origin) => secureUrl(origin, '--allow-origin')),
    ...(tokenUrl === undefined ? [] : [secureUrl(tokenUrl, '--token-url')]),
  ].map((url) => new URL(url).origin);
  const sourceToken = await tokenSourceOf(args, '', { scope: options.text('scope'), tokenUrl });
  const token = await tokenSourceOf(args, 'to-', { scope: 'system/*.cruds' });
  if (token === undefined) throw new UsageError('give --to-client-id or --to-token-file');
  const fhir = await import('#servers/fhir');
  return {
    source: new fhir.RemoteServer({ base: from, token: sourceToken, origins, signal }),
    destination: new fhir.RemoteServer({ base: to, token, origins, signal }),
  };
}

function secureUrl(text: string, name: string): string {
  const url = URL.parse(text);
  if (url === null || !isSecureOrigin(url) || url.href !== url.origin + url.pathname)
    throw new UsageError(
      `${name} must be an https address without a query or password; http works only on this machine`,
    );
  return url.href.replace(/\/+$/, '');
}

async function tokenSourceOf(
  args: CommandArgs,
  prefix: '' | 'to-',
  settings: { scope: string | undefined; tokenUrl?: string | undefined },
): Promise<TokenSource | undefined> {
  const { options } = args;
  const [clientId, file] = [options.text(`${prefix}client-id`), options.path(`${prefix}token-file`)];
  if (clientId !== undefined) {
    if (file !== undefined)
      throw new UsageError(`give --${prefix}client-id or --${prefix}token-file, not both`);
    const { backendServicesToken } = await import('#servers/fhir');
    return backendServicesToken({
      ...settings,
      clientId,
      key: await readKey(options.requiredPath('key'), args),
    });
  }
  if (file === undefined) return undefined;
  const token = readFirstLine(file).trim();
  if (!/^[\x21-\x7e]+$/.test(token))
    throw new UsageError(`--${prefix}token-file has no token in its first line`);
  return () => Promise.resolve(token);
}

async function readKey(file: string, { options }: CommandArgs): Promise<ClientKey> {
  const { parseClientKey } = await import('#servers/fhir');
  const key = await parseClientKey(readSmallTextFile(file));
  if (key === undefined) throw new UsageError('the key file holds no unencrypted private RSA or P-384 key');
  return { ...key, kid: options.text('key-id') ?? key.kid };
}

async function report(
  args: CommandArgs,
  result: PullResult,
  problems: Iterable<PullProblem>,
  file: string,
): Promise<ExitCode> {
  const { PULL_PROBLEMS } = await import('#servers/fhir');
  const counts = new Map<PullProblem['reason'], number>();
  const handle = openSync(file, 'w', 0o600);
  try {
    for (const problem of problems) {
      counts.set(problem.reason, (counts.get(problem.reason) ?? 0) + 1);
      writeFileSync(handle, jsonLine(problem));
    }
  } finally {
    closeSync(handle);
  }
  const { since, patients, stored, unchanged, withdrawn, marked, weekly } = result;
  const lines = [
    `${since === undefined ? 'Full export' : `Changes since ${since}`}: ${stored} stored, ${unchanged} unchanged, ${withdrawn} withdrawn. Patients matched: ${patients}.`,
  ];
  if (weekly !== undefined) lines.push(WEEKLY_TEXTS[weekly]);
  if (marked > 0) lines.push(`Marked as no longer at the source: ${marked}.`);
  if (counts.size > 0)
    lines.push(
      'Open problems, from this run and earlier ones:',
      ...[...counts].map(([reason, count]) => `  ${PULL_PROBLEMS[reason]}: ${count}`),
      `${file} lists them. After fixing the cause, run again with --full.`,
    );
  printResult(
    args,
    { ...result, problems: Object.fromEntries(counts), report: file },
    `${lines.join('\n')}\n`,
  );
  return counts.size === 0 ? EXIT.ok : EXIT.degraded;
}
