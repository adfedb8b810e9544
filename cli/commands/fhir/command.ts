import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CryptoError, toHex } from '#crypto';
import { directoryStore } from '#client/node';
import type { SharedStore } from '#servers/fhir';
import type { PhrClient } from '#client/sdk';
import { nodeVersion } from '#node/version.ts';
import { replaceFileNow } from '#storage';
import { EXIT, jsonLine, UsageError, type Command, type CommandArgs, type ExitCode } from '../../command.ts';
import { obtainPassphrase } from '../../passphrase.ts';
import { readAuthorization } from './authorization.ts';
import { openRegistrar, REGISTRAR_OPTIONS } from './registrar.ts';
import { connectPerson, PERSON_OPTIONS, type Retry } from '../../connect.ts';
import {
  LOCAL_CODES_OPTION,
  localCodesOption,
  UNMAPPED_OPTION,
  unmappedCodesOption,
} from '../../local-codes.ts';
import { lazyOfflineDirectory } from '../../files/offline-directory.ts';
import { readFirstLine, readSmallJsonFile, writeNewPrivateFile } from '../../files/small-file.ts';
import { loadNativeBackend } from '../../native-backend.ts';
import { journalStoreOf } from '../../write-journal.ts';
import { HL7_OPTIONS, openHl7Listener, readHl7Options } from './hl7-listener.ts';
import { recodeAfterChange } from './changed-codes.ts';
import { migrateAtFirstStart } from './first-start.ts';
import { logRestarts } from './restart-log.ts';
import { openTeamAccount } from './team-account.ts';
import { whenAborted } from '../../wait.ts';
import { OPTIONS_FILE_OPTION } from '../../options-file.ts';
import {
  backupMonitor,
  certificateMonitor,
  logMonitor,
  METRICS_OPTIONS,
  readMetricsAddress,
} from '../../servers/monitoring.ts';
import { asServer } from '../../servers/node-wait.ts';
import { stateDirectory, SUBSCRIPTIONS_FILE } from '../../servers/layout.ts';
import { withServerState } from '../../servers/server-state.ts';
import { serverOfflineStore } from '../../servers/offline-store.ts';
import { SERVER_BACKUP_OPTION, ServerBackup } from '../../servers/server-backup.ts';

const PORT_DEFAULT = 7_490;
const TOKEN = /^[A-Za-z0-9._~+/=-]{32,256}$/;

export const fhirCommand: Command = {
  name: 'fhir',
  summary: "serve an account's records as a local FHIR R4 server",
  description: `
Serves whatever the account may read and write, until Ctrl-C. Decrypted records exist only in this process's memory. Other
machines must connect through a TLS proxy. docs/FHIR.md describes the server.`,
  options: {
    ...OPTIONS_FILE_OPTION,
    '--port <n>': `port on 127.0.0.1 (default: ${PORT_DEFAULT})`,
    '--token-file <file>':
      'file with the bearer token, created if missing; without it, each start prints a new token',
    '--url <url>': 'public address of the proxy, ending in /fhir',
    '--clients <file>': 'JSON file of programs that have their own permissions',
    '--openid <file>':
      "JSON file with the hospital's OpenID provider and the staff who may sign in (docs/SMART.md)",
    '--notify <origins>': 'origins besides this machine that may receive notifications, separated by commas',
    '--subscriptions <file>':
      'where to store subscriptions and their headers across restarts (default: in the state directory)',
    '--audit-queue <directory>':
      'where to queue encrypted audit entries while the network has no quorum (default: --offline-dir, or else inside PHR_STATE_DIR)',
    '--index <directory>':
      "serve the patients of the account's care teams, and keep their encrypted index here; recommended for an institution",
    '--data <directory>':
      'write-only mode: serve the patients enrolled in this "phr gateway" directory instead of an account',
    '--number-system <uri>': {
      description:
        'identifier system in which a value belongs to one patient only; no other identifier selects a patient for a write. With --data, the first one names the enrolments',
      repeatable: true,
    },
    '--shared <directory>':
      "encrypted storage for staff, locations, medications and files that no patient's record refers to yet (default: inside --index, or else PHR_STATE_DIR)",
    ...SERVER_BACKUP_OPTION,
    ...METRICS_OPTIONS,
    ...REGISTRAR_OPTIONS,
    ...HL7_OPTIONS,
    ...LOCAL_CODES_OPTION,
    ...UNMAPPED_OPTION,
    ...PERSON_OPTIONS,
  },
  isService: true,
  run: asServer('fhir', serve),
};

/** Checks the options that need no node. @throws UsageError */
export function readFhirOptions(args: CommandArgs) {
  const { options } = args;
  const port = options.integer('port', { min: 0, max: 65_535 }) ?? PORT_DEFAULT;
  const url = options.text('url');
  if (url !== undefined && !/^https?:\/\/[^\s?#]+\/fhir$/.test(url))
    throw new UsageError('--url takes an address such as https://records.hospital.example/fhir');
  const numberSystems = options.list('number-system');
  if (numberSystems.some((system) => !/^[^\s,|]+$/.test(system)))
    throw new UsageError(
      '--number-system takes one URI, such as urn:oid:1.2.3; repeat the option for several',
    );
  const index = options.path('index');
  for (const other of ['data', 'registrar', 'registrar-keystore'])
    if (index !== undefined && options.text(other) !== undefined)
      throw new UsageError(`--index serves care teams, so it cannot be used with --${other}`);
  const hl7Options = readHl7Options(args);
  const metricsAddress = readMetricsAddress(options);
  return { port, url, numberSystems, index, hl7Options, metricsAddress };
}

async function serve(args: CommandArgs, whenNodeAnswers: Retry): Promise<ExitCode> {
  const { options, io } = args;
  const { port, url, numberSystems, index, hl7Options, metricsAddress } = readFhirOptions(args);
  using backup = await ServerBackup.open({ kind: 'fhir', options }, io);
  const stateful = { ...args, io: withServerState({ kind: 'fhir', options }, io) };
  const { token, isNew } = tokenOf(args);
  const { FhirServer, PersonAccount, FhirRouter, MetricsServer, isReceptionistLogin } =
    await import('#servers/fhir');
  const authorization = await readAuthorization(args);
  const onFailure = (error: unknown): void =>
    io.err(jsonLine({ event: 'failure', code: loggableErrorCode(error) }));
  const personAccount = async () => {
    const queue = options.path('audit-queue');
    const offlineStore = serverOfflineStore({ kind: 'fhir', options }, io);
    const reportStore = queue === undefined ? undefined : directoryStore(queue);
    const client = await connectPerson(stateful, { offlineStore, reportStore }, whenNodeAnswers);
    void logRestarts([client], args.io);
    const shared = await openSharedStore(client, args);
    const account =
      index === undefined
        ? new PersonAccount(
            client,
            onFailure,
            await whenNodeAnswers(() => openRegistrar(client, args, { offlineStore })),
          )
        : await whenNodeAnswers(() => openTeamAccount(client, index, io, onFailure));
    return { account, shared, numberSystems };
  };
  const served =
    options.text('data') === undefined ? await personAccount() : await enrolledAccount(args, numberSystems);
  const router = new FhirRouter({
    ...served,
    version: nodeVersion,
    notify: subscriptionOptions(args, subscriptionsFile(args, served.account, port)),
    onFailure,
  });
  const hl7 = hl7Options && (await openHl7Listener(hl7Options, { router, repository: served }, io));
  const { openId } = authorization;
  const isReceptionist = async (subject: string): Promise<boolean> =>
    openId !== undefined &&
    index !== undefined &&
    (await isReceptionistLogin(served.account.clientFor(''), openId.settings.issuer, subject));
  const server = new FhirServer({
    pages: hl7 ? [hl7.page] : [],
    router,
    port,
    token,
    ...authorization,
    ...(openId && { openId: { ...openId, isReceptionist } }),
    ...(url === undefined ? {} : { url }),
    onFailure,
  });
  const parts = [
    ...(hl7 ? [hl7.monitor, certificateMonitor('--hl7-tls-cert', hl7.certificate)] : []),
    router.monitor,
    backupMonitor('fhir', backup),
    logMonitor('fhir', io),
  ];
  const metrics =
    metricsAddress &&
    new MetricsServer({
      ...metricsAddress,
      ...(options.text('data') === undefined
        ? { client: served.account.clientFor('') }
        : { hasNoAccount: true }),
      parts,
    });
  const opened = await server.start();
  const address = url ?? `http://127.0.0.1:${opened}/fhir`;
  try {
    ServerBackup.start(backup, hl7?.inbox.file);
    io.out(
      jsonLine({
        event: 'started',
        url: address,
        hl7: await hl7?.start(address),
        metricsPort: await metrics?.start(),
        ...(isNew ? { token } : {}),
      }),
    );
    const migrate = async (): Promise<void> => {
      for (const step of [recodeAfterChange, migrateAtFirstStart])
        await step(served.account.clientFor(''), args).catch((error: unknown) => {
          if (!io.signal.aborted) onFailure(error);
        });
    };
    const migration = options.text('data') === undefined && migrate();
    await whenAborted(io.signal);
    await migration;
    return EXIT.ok;
  } finally {
    await server.stop();
    await metrics?.stop();
    await backup?.stop();
    await hl7?.stop();
    await router.close();
  }
}

async function openSharedStore(
  { keys, chainId }: PhrClient,
  { options, io }: CommandArgs,
): Promise<SharedStore | undefined> {
  const index = options.path('index');
  const named = options.path('shared') ?? (index && join(index, 'shared'));
  const directory =
    named ?? (io.stateDir && join(io.stateDir, 'fhir', toHex(chainId).slice(0, 16), toHex(keys.id)));
  if (directory === undefined) return undefined;
  const fhir = await import('#servers/fhir');
  try {
    return await fhir.SharedStore.open(
      (named === undefined ? lazyOfflineDirectory : directoryStore)(directory),
      keys,
    );
  } catch (error) {
    if (!(error instanceof CryptoError)) throw error;
    throw new UsageError(
      `${directory} holds a file that this account cannot decrypt: give each server its own --shared directory`,
    );
  }
}

/** A server that only writes has no subscriptions. */
function subscriptionsFile(
  { options, io }: CommandArgs,
  account: { clientFor(patient: string): PhrClient },
  port: number,
): string | undefined {
  const named = options.path('subscriptions');
  if (named !== undefined || options.text('data') !== undefined) return named;
  if (options.text('backup') !== undefined)
    return join(stateDirectory({ kind: 'fhir', options }), SUBSCRIPTIONS_FILE);
  const { chainId, keys } = account.clientFor('');
  const name = `${toHex(chainId).slice(0, 16)}-${toHex(keys.id)}-${port}.json`;
  return io.stateDir && join(io.stateDir, 'subscriptions', name);
}

/** The allowed notification origins, and the store of subscriptions. */
function subscriptionOptions({ options, io }: CommandArgs, file: string | undefined) {
  const origins = (options.text('notify') ?? '').split(',').filter((one) => one !== '');
  for (const origin of origins)
    if (URL.parse(origin)?.origin !== origin)
      throw new UsageError('--notify takes origins such as https://lab.hospital.example');
  const onOff = (subscription: string, reason: string): void =>
    io.err(jsonLine({ event: 'subscription-off', subscription, reason }));
  const onGap = (subscription: string, patients: number): void =>
    io.err(jsonLine({ event: 'subscription-gap', subscription, patients }));
  if (file === undefined) return { origins, onOff, onGap };
  const store = {
    read: (): unknown => (existsSync(file) ? readSmallJsonFile(file, Infinity, '--subscriptions') : []),
    write(value: unknown): void {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      replaceFileNow(file, jsonLine(value));
    },
  };
  return { origins, store, onOff, onGap };
}

/** The write-only account for the patients who have enrolled this hospital's system as a gateway. */
async function enrolledAccount({ options, io }: CommandArgs, numberSystems: readonly string[]) {
  if (options.text('shared') !== undefined)
    throw new UsageError('--shared needs an account, so it cannot be used with --data');
  const [{ ENROLLED_SCOPES, EnrolledAccount }, { createGatewayClient, listEnrolments, openEnrolments }] =
    await Promise.all([import('#servers/fhir'), import('#servers/gateway')]);
  const directory = options.requiredPath('data');
  const codes = {
    localCodes: localCodesOption({ options, io }),
    onUnmappedCode: unmappedCodesOption({ options, io }),
  };
  const passphrase = await obtainPassphrase({ options, io }, { label: 'Passphrase of the gateway' });
  const backend = await loadNativeBackend();
  const members = options.text('members');
  const { enrolments, leftOut } = await openEnrolments({ backend, directory, passphrase, members });
  const ended = listEnrolments(directory).flatMap(({ name, isWithdrawn }) => (isWithdrawn ? name : []));
  for (const { name, error } of leftOut)
    io.err(jsonLine({ event: 'left-out', enrolment: name, code: loggableErrorCode(error) }));
  const patients = enrolments
    .filter(({ name }) => !ended.includes(name))
    .map((enrolment) => ({
      number: enrolment.name,
      patient: enrolment.patient,
      client: createGatewayClient({ ...enrolment, ...codes }, backend, undefined, journalStoreOf(io)),
    }));
  void logRestarts(
    patients.map(({ client }) => client),
    io,
  );
  return {
    account: new EnrolledAccount(patients, numberSystems[0]),
    // If no identifier system is configured, enrolment names are matched as identifiers without a system.
    numberSystems: [numberSystems[0] ?? ''],
    scopes: ENROLLED_SCOPES,
  };
}

/** Only an error's code is logged, because its message could contain part of a request. */
function loggableErrorCode(error: unknown): string {
  if (!(error instanceof Error)) return 'internal';
  if ('code' in error) return String(error.code);
  // A deliberate refusal, such as the 503 of an index that is catching up, has only a status.
  return 'status' in error ? String(error.status) : 'internal';
}

function tokenOf({ options }: CommandArgs): { token: string; isNew: boolean } {
  const file = options.path('token-file');
  const fresh = randomBytes(32).toString('base64url');
  if (file === undefined) return { token: fresh, isNew: true };
  if (!existsSync(file)) writeNewPrivateFile(file, `${fresh}\n`);
  const token = readFirstLine(file);
  if (!TOKEN.test(token))
    throw new UsageError('--token-file has no token of 32 characters or more in its first line');
  return { token, isNew: false };
}
