import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { FhirAccount } from '#client/fhir';
import { nodeVersion } from '#node/version.ts';
import {
  EXIT,
  numberOption,
  requiredOption,
  textOption,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { readPassphrase } from '../../files/passphrase-file.ts';
import { createPatientRegistration } from './patient-registration.ts';
import { connectPerson, PERSON_HELP, PERSON_OPTIONS, PERSON_USAGE } from '../../connect.ts';
import { createAuditQueueDirectory } from './audit-queue.ts';
import { readSmallFile, readSmallTextFile, writeNewPrivateFile } from '../../files/small-file.ts';

const PORT_DEFAULT = 7_490;
const CLIENTS_BYTES_MAX = 4 * 1024 * 1024;
const TOKEN = /^[A-Za-z0-9._~+/=-]{32,256}$/;

export const fhirCommand: Command = {
  name: 'fhir',
  summary: 'serve the records of one account as a FHIR R4 server, on this machine',
  usage: `${PERSON_USAGE} [--port <n>] [--token-file <file>] [--url <url>] [--clients <file>]`,
  help: `
Reads and writes what this account may. Opened records are in the memory of this process alone. It runs until Ctrl-C.
${PERSON_HELP}
  --port <n>                 on 127.0.0.1; default ${PORT_DEFAULT}. Other machines come through a proxy with TLS
  --token-file <file>        what callers send as "Authorization: Bearer <token>"; made when there is none. Without it
                             each start prints a new token
  --url <url>                address of a proxy before it, with /fhir at the end
  --notify <origin>,...      where subscribers may be told, besides this machine
  --subscriptions <file>     keeps subscriptions, with the headers that they send, for the next start
  --audit-queue <directory>  keeps audit lines, sealed, while the network has no quorum, so that reading goes on.
                             Without it a read that needs a new line is answered with 503 until the quorum is back
  --data <directory>         in place of an account: patients who enrolled this system as "phr gateway" has it. It
                             writes for them and can read nothing
  --number-system <uri>      of the identifiers by which a hospital names its patients, and these enrolments
  --registrar <account>      an administrator who lends the account, so that programs can create patients: they are
                             registered, and the doctor is in charge of them
  --registrar-passphrase-file <file>  its passphrase
  --codes <directory>        where the recovery codes of these patients go, to be handed to them
  --clients <file>           programs with rights of their own: JSON, see the document "FHIR server"`,
  options: {
    ...PERSON_OPTIONS,
    port: { type: 'string' },
    'token-file': { type: 'string' },
    url: { type: 'string' },
    clients: { type: 'string' },
    notify: { type: 'string' },
    subscriptions: { type: 'string' },
    'audit-queue': { type: 'string' },
    data: { type: 'string' },
    'number-system': { type: 'string' },
    registrar: { type: 'string' },
    'registrar-passphrase-file': { type: 'string' },
    codes: { type: 'string' },
  },
  positionals: { min: 0, max: 0 },
  run: serve,
};

async function serve(args: CommandArgs): Promise<ExitCode> {
  const { values, io } = args;
  const port = numberOption(values, 'port', { min: 0, max: 65_535 }) ?? PORT_DEFAULT;
  const url = textOption(values, 'url');
  if (url !== undefined && !/^https?:\/\/[^\s?#]+\/fhir$/.test(url))
    throw new UsageError('--url takes an address such as https://records.hospital.example/fhir');
  const { token, isNew } = tokenOf(args);
  const { FhirServer, parseRegisteredClients, PersonAccount, FhirRouter } = await import('#client/fhir');
  const clients = readOAuthClients(args, parseRegisteredClients);
  const onFailure = (error: unknown): void =>
    io.err(`${JSON.stringify({ event: 'failure', code: loggableErrorCode(error) })}\n`);
  const personAccount = async (): Promise<FhirAccount> => {
    const queue = textOption(values, 'audit-queue');
    const client = await connectPerson(
      args,
      queue === undefined ? undefined : createAuditQueueDirectory(resolve(io.cwd, queue)),
    );
    return new PersonAccount(client, onFailure, await createPatientRegistration(client, args));
  };
  const served =
    textOption(values, 'data') === undefined
      ? { account: await personAccount() }
      : await enrolledAccount(args);
  const router = new FhirRouter({
    ...served,
    version: nodeVersion,
    notify: subscriptionOptions(args),
    onFailure,
  });
  const server = new FhirServer({
    router,
    port,
    token,
    clients,
    ...(url === undefined ? {} : { url }),
    onFailure,
  });
  const opened = await server.start();
  const address = url ?? `http://127.0.0.1:${opened}/fhir`;
  io.out(`${JSON.stringify({ event: 'started', url: address, ...(isNew ? { token } : {}) })}\n`);
  try {
    if (!io.signal.aborted)
      await new Promise<void>((done) => io.signal.addEventListener('abort', () => done(), { once: true }));
    return EXIT.ok;
  } finally {
    await server.stop();
    await router.close();
  }
}

/** Where notifications may go, and the file in which subscriptions outlive this process. */
function subscriptionOptions({ values, io }: CommandArgs) {
  const origins = (textOption(values, 'notify') ?? '').split(',').filter((one) => one !== '');
  for (const origin of origins)
    if (URL.parse(origin)?.origin !== origin)
      throw new UsageError('--notify takes origins such as https://lab.hospital.example');
  const named = textOption(values, 'subscriptions');
  const onOff = (subscription: string, reason: string): void =>
    io.err(`${JSON.stringify({ event: 'subscription-off', subscription, reason })}\n`);
  if (named === undefined) return { origins, onOff };
  const file = resolve(io.cwd, named);
  const store = {
    read: (): unknown => (existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : []),
    write: (value: unknown) => {
      writeFileSync(`${file}.new`, `${JSON.stringify(value)}\n`, { mode: 0o600, flush: true });
      renameSync(`${file}.new`, file);
    },
  };
  return { origins, store, onOff };
}

/** The patients who have enrolled this hospital's system, as a gateway: it writes for them and reads nothing. */
async function enrolledAccount({ values, io }: CommandArgs) {
  const [
    { ENROLLED_SCOPES, EnrolledAccount },
    { createGatewayClient, listEnrolments, openEnrolments },
    native,
  ] = await Promise.all([import('#client/fhir'), import('#client/gateway'), import('#crypto/native')]);
  const directory = resolve(io.cwd, requiredOption(values, 'data'));
  const passphrase = readPassphrase(resolve(io.cwd, requiredOption(values, 'passphrase-file')));
  const backend = await native.createNativeBackend();
  const members = textOption(values, 'members');
  const { homes, leftOut } = await openEnrolments({ backend, directory, passphrase, members });
  const ended = listEnrolments(directory).flatMap(({ name, isWithdrawn }) => (isWithdrawn ? name : []));
  for (const { name, error } of leftOut)
    io.err(`${JSON.stringify({ event: 'left-out', enrolment: name, code: loggableErrorCode(error) })}\n`);
  const enrolments = homes
    .filter(({ name }) => !ended.includes(name))
    .map((home) => ({
      number: home.name,
      patient: home.patient,
      client: createGatewayClient(home, backend),
    }));
  return {
    account: new EnrolledAccount(enrolments, textOption(values, 'number-system')),
    scopes: ENROLLED_SCOPES,
  };
}

/** A failure by its code alone: a message could hold a part of a request. */
const loggableErrorCode = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : 'internal';

/** @throws UsageError that names what is wrong in the file */
function readOAuthClients<T>(
  { values, io }: CommandArgs,
  parse: (value: unknown) => readonly T[],
): readonly T[] {
  const file = textOption(values, 'clients');
  if (file === undefined) return [];
  const bytes = readSmallFile(resolve(io.cwd, file), CLIENTS_BYTES_MAX, '--clients');
  try {
    return parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch (error) {
    throw new UsageError(`--clients: ${error instanceof SyntaxError ? error.message : 'this is no JSON'}`);
  }
}

function tokenOf({ values, io }: CommandArgs): { token: string; isNew: boolean } {
  const named = textOption(values, 'token-file');
  const fresh = randomBytes(32).toString('base64url');
  if (named === undefined) return { token: fresh, isNew: true };
  const file = resolve(io.cwd, named);
  if (!existsSync(file)) writeNewPrivateFile(file, `${fresh}\n`);
  const token = readSmallTextFile(file).split(/\r?\n/)[0] ?? '';
  if (!TOKEN.test(token))
    throw new UsageError('--token-file has no token of 32 characters or more in its first line');
  return { token, isNew: false };
}
