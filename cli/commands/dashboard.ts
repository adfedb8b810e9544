import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import * as z from 'zod/mini';
import { parseJsonFile } from '#base';
import { fromHex, toHex } from '#crypto';
import { ClientError } from '#client/sdk';
import { ERROR_TEXTS } from '#node/api/error-texts.ts';
import {
  EXIT,
  JSON_OPTION,
  jsonLine,
  printResult,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';
import { connectPerson, CREDENTIAL_OPTIONS, parseNodeOrigin, PERSON_OPTIONS } from '../connect.ts';
import { pagesManifest } from '../installed-paths.ts';

const MANIFEST_BYTES_MAX = 1024 * 1024;
const FILE_BYTES_MAX = 8 * 1024 * 1024;
const FILE_TIMEOUT_MS = 20_000;
const RETRIES_MAX = 3;
const RETRY_AFTER_MS_MAX = 10_000;

const sha256Hex = z.string().check(z.regex(/^[0-9a-f]{64}$/));
const manifestSchema = z.strictObject({
  hash: sha256Hex,
  files: z.record(z.string().check(z.regex(/^\/[\w./-]{0,200}$/)), sha256Hex),
});
type Manifest = z.infer<typeof manifestSchema>;

const sha256 = (bytes: Uint8Array | string): string => createHash('sha256').update(bytes).digest('hex');

/** @throws UsageError if the file is not a manifest, or its hash does not match its list */
function readManifest({ options }: CommandArgs): Manifest {
  const file = options.path('manifest') ?? pagesManifest;
  let value: unknown;
  try {
    if (statSync(file).size > MANIFEST_BYTES_MAX) throw new RangeError('too long');
    value = parseJsonFile(readFileSync(file));
  } catch {
    throw new UsageError(`no release manifest at ${file}: run "npm run build" in a checkout of it`);
  }
  const parsed = manifestSchema.safeParse(value);
  if (!parsed.success) throw new UsageError(`${file} is not a release manifest`);
  const { hash, files } = parsed.data;
  const sorted = Object.entries(files).toSorted(([a], [b]) => (a < b ? -1 : 1));
  if (hash !== sha256(sorted.map(([path, digest]) => `${path}\0${digest}\n`).join('')))
    throw new UsageError(`${file} contradicts itself: its hash does not match its list of files`);
  return parsed.data;
}

interface Difference {
  path: string;
  what: 'absent' | 'other' | 'too-long';
}

type FileResponse =
  | { kind: 'served'; hash: string }
  | { kind: 'absent' | 'too-long' }
  | { kind: 'no-answer'; status?: number };

/** Requests a file as a browser does. */
async function fetchFile(url: string, signal: AbortSignal, retries = RETRIES_MAX): Promise<FileResponse> {
  try {
    const limits = AbortSignal.any([signal, AbortSignal.timeout(FILE_TIMEOUT_MS)]);
    const response = await fetch(url, { redirect: 'manual', signal: limits });
    const { status } = response;
    // A release has hundreds of files, so a few runs from one address reach the node's rate limit.
    const waitMs = 1000 * Number(response.headers.get('retry-after') ?? Number.NaN);
    if (status === 429 && retries > 0 && waitMs <= RETRY_AFTER_MS_MAX) {
      await response.body?.cancel();
      await setTimeout(waitMs, undefined, { signal });
      return await fetchFile(url, signal, retries - 1);
    }
    // A refusal or a failure, of the node or of its proxy, says nothing about the file.
    if (status >= 400 && status !== 404 && status !== 410) return { kind: 'no-answer', status };
    if (!response.ok) return { kind: 'absent' };
    const bytes = new Uint8Array(await response.arrayBuffer());
    if (bytes.length > FILE_BYTES_MAX) return { kind: 'too-long' };
    return { kind: 'served', hash: sha256(bytes) };
  } catch {
    signal.throwIfAborted();
    return { kind: 'no-answer' };
  }
}

function noAnswer(node: string, status: number | undefined): ClientError {
  if (status === undefined) return new ClientError('unreachable', { node });
  const { status: hostRefused, ...text } = ERROR_TEXTS['host-refused'];
  if (status === hostRefused)
    return new ClientError('refused', { node }, { api: { code: 'host-refused', ...text } });
  const what = `The server answered with status ${status}, so the files were not compared.`;
  return new ClientError('unreachable', { node, status, what });
}

/** @throws ClientError if a file could not be fetched */
async function findDifferences(
  origin: string,
  manifest: Manifest,
  signal: AbortSignal,
): Promise<Difference[]> {
  const found: Difference[] = [];
  for (const [path, wanted] of Object.entries(manifest.files)) {
    const answer = await fetchFile(`${origin}${path}`, signal);
    if (answer.kind === 'no-answer') throw noAnswer(origin, answer.status);
    if (answer.kind !== 'served') found.push({ path, what: answer.kind });
    else if (answer.hash !== wanted) found.push({ path, what: 'other' });
  }
  return found;
}

/** The release that this node's institution declared on the ledger, if credentials to read it were given. */
async function declaredRelease(args: CommandArgs): Promise<string | null | undefined> {
  if (CREDENTIAL_OPTIONS.every((name) => args.options.text(name) === undefined)) return undefined;
  const client = await connectPerson(args);
  const declared = await client.consortium.declaredDashboard(client.nodeId, { signal: args.io.signal });
  return declared === undefined ? null : toHex(declared.release);
}

async function verify(args: CommandArgs): Promise<ExitCode> {
  const { options, io } = args;
  const origin = parseNodeOrigin(options.requiredText('node'));
  const manifest = readManifest(args);
  const differences = await findDifferences(origin, manifest, io.signal);
  const declared = await declaredRelease(args);
  const isDeclared = declared === undefined ? undefined : declared === manifest.hash;
  const isSame = differences.length === 0;
  const count = Object.keys(manifest.files).length;
  if (options.flag('json')) {
    const known = declared === undefined ? {} : { declared, isDeclared };
    io.out(jsonLine({ node: origin, release: manifest.hash, files: count, isSame, differences, ...known }));
  } else {
    io.out(`release   ${manifest.hash}\n`);
    io.out(
      isSame
        ? `served    the same, ${count} files\n`
        : `served    ${differences.length} of ${count} files differ\n`,
    );
    for (const { path, what } of differences) io.out(`  ${what.padEnd(8)} ${path}\n`);
    if (declared === null) io.out('declared  nothing\n');
    else if (declared !== undefined)
      io.out(`declared  ${declared}, ${isDeclared === true ? 'the same' : 'differs from the release'}\n`);
  }
  return isSame && isDeclared !== false ? EXIT.ok : EXIT.error;
}

async function declare(args: CommandArgs): Promise<ExitCode> {
  const { hash } = readManifest(args);
  const client = await connectPerson(args);
  const { height } = await client.consortium.declareDashboard(fromHex(hash), { signal: args.io.signal });
  return printResult(args, { release: hash, height }, `declared in block ${height}\nrelease   ${hash}\n`);
}

const OPTIONS = {
  '--manifest <file>': 'the file list that "npm run build" writes (default: that of this installation)',
  ...JSON_OPTION,
  ...PERSON_OPTIONS,
};

export const dashboardCommand: Command = {
  name: 'dashboard',
  summary: 'verify the pages that a node serves, or record their release on the ledger',
  subcommands: [
    {
      name: 'verify',
      summary: 'compare the pages that a node serves with a release',
      description: `
Fetches every file of the release from --node and compares it. Builds are reproducible, so anyone who builds the release
can check a node. If you also sign in, the command compares the release that the node's institution declared on the ledger.

A dishonest node could serve different files to different clients. Run this from several places, including the network of
anyone who suspects tampering.`,
      options: {
        ...OPTIONS,
        // An account name works only at its own institution, and this command checks any member.
        '--account <name>': 'sign in with your account name; PHR_ACCOUNT is ignored',
      },
      run: verify,
    },
    {
      name: 'declare',
      summary: 'record the hash of the release on the ledger (administrators)',
      options: OPTIONS,
      run: declare,
    },
  ],
};
