/**
 * Starts the clinic's hospital systems. Only `up` calls this, so tests that seed the clinic avoid the cost.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nobleBackend, toHex } from '#crypto';
import type { CliIo } from '#cli';
import { TRUST_NODE } from '#client/sdk';
import { decodeGenesis } from '#consensus/ledger';
import type { ConfigInput } from '#node/config';
import { DevnetError } from '../devnet-error.ts';
import { STAND_INS_ENTRY } from '../entry-points.ts';
import type { DevnetPlan } from '../plan.ts';
import { poll } from '../poll.ts';
import { genesisFile } from '../prepare.ts';
import { processState } from '../processes/process-table.ts';
import { READY_TIMEOUT_MS } from '../processes/readiness.ts';
import { lastLogLines, nodeFiles, spawnPhr } from '../processes/spawn.ts';
import { seededPassphrase, seededPersonKeys } from '../seeded-keys.ts';
import { recordProcess } from '../state-file.ts';
import {
  GATEWAY_ACCOUNT,
  HOME,
  homeNode,
  NUMBER_SYSTEM,
  OPENID_CLIENTS,
  portOf,
  PROGRAM_ACCOUNT,
  SERVICE_NAMES,
  urlOf,
  WARD,
} from './layout.ts';
import { openWard, registerGateway } from './open-ward.ts';

const [DOCTOR_SERVER, HOSPITAL_SERVER, STAND_INS, GATEWAY] = SERVICE_NAMES;
const DOCTOR = 'alice-berg';
const REGISTRAR = 'north-admin-1';
/** The first rules version with care teams. A devnet created by an earlier release started without them. */
const TEAM_RULES = 4;

interface Devnet {
  readonly dataDir: string;
  readonly plan: DevnetPlan;
  readonly io: Pick<CliIo, 'out' | 'signal'>;
}

/** Starts the OpenID provider and points the home node at it. Call it before the nodes start. */
export async function startStandIns(devnet: Devnet): Promise<void> {
  const { dataDir, plan } = devnet;
  if (!hasTeams(dataDir)) return;
  const issuer = urlOf(plan, 'openid');
  const file = nodeFiles(dataDir, HOME).config;
  const config = JSON.parse(readFileSync(file, 'utf8')) as ConfigInput;
  writeSecret(devnet, HOME, 'openid-secret', OPENID_CLIENTS.pages);
  config.openid ??= {
    issuer,
    clientId: OPENID_CLIENTS.pages,
    clientSecretFile: 'openid-secret',
    name: 'North ID',
  };
  writeFileSync(file, `${JSON.stringify(config, undefined, 2)}\n`);
  await startService(
    devnet,
    STAND_INS,
    [dataDir],
    `${issuer}/.well-known/openid-configuration`,
    STAND_INS_ENTRY,
  );
}

/**
 * Starts the FHIR servers and waits until they respond.
 * @throws DevnetError `node-ended`, `not-ready`, `scenario-failed`
 */
export async function startFhirServers(devnet: Devnet): Promise<void> {
  const { dataDir, plan, io } = devnet;
  await startFhirServer(devnet, DOCTOR_SERVER, DOCTOR, urlOf(plan, 'doctor-fhir'), {
    registrar: REGISTRAR,
    'registrar-passphrase-file': writeSecret(devnet, DOCTOR_SERVER, 'registrar-passphrase', REGISTRAR),
    codes: join(dataDir, DOCTOR_SERVER, 'codes'),
    shared: join(dataDir, DOCTOR_SERVER, 'shared'),
  }).catch((error: unknown) => {
    if (!(error instanceof DevnetError) || error.code !== 'node-ended') throw error;
    // Users also sign in to the pages with these two accounts.
    const advice = (account: string, file: string): string =>
      `if you changed the passphrase of ${account}, put the new one in ${join(dataDir, DOCTOR_SERVER, file)}`;
    throw new DevnetError(error.code, [
      ...error.lines,
      advice(DOCTOR, 'passphrase'),
      advice(REGISTRAR, 'registrar-passphrase'),
    ]);
  });
  if (!hasTeams(dataDir))
    return io.out(
      "this devnet was created without care teams; use --fresh to get the institution's server\n",
    );
  const url = urlOf(plan, 'hospital-fhir');
  const directory = join(dataDir, HOSPITAL_SERVER);
  const [openid, clients] = [join(directory, 'openid.json'), join(directory, 'clients.json')];
  if (!existsSync(openid)) await prepareHospital(devnet, openid);
  if (!existsSync(clients)) writeFileSync(clients, '[]\n');
  await startFhirServer(devnet, HOSPITAL_SERVER, PROGRAM_ACCOUNT, url, {
    openid,
    clients,
    index: join(directory, 'index'),
    'hl7-port': String(portOf(plan, 'mllp')),
    'hl7-inbox': join(directory, 'inbox'),
    'hl7-zone': 'UTC',
    'hl7-ward': `${WARD.code}=${WARD.name}`,
    'hl7-authority': `CLINIC=${NUMBER_SYSTEM}`,
  });
}

/** Names the gateway's account in the home node's configuration. Call it before that node starts. */
export function configureAppGateway({ dataDir, plan }: Pick<Devnet, 'dataDir' | 'plan'>): void {
  if (!hasTeams(dataDir)) return;
  const file = nodeFiles(dataDir, HOME).config;
  const config = JSON.parse(readFileSync(file, 'utf8')) as ConfigInput;
  config.gatewayAccount = toHex(seededPersonKeys(nobleBackend, plan.seed, GATEWAY_ACCOUNT).id);
  writeFileSync(file, `${JSON.stringify(config, undefined, 2)}\n`);
}

/** Starts the gateway behind "Connect an app". It has no TLS, so only this machine reaches it. */
export async function startAppGateway(devnet: Devnet): Promise<void> {
  const { dataDir, plan, io } = devnet;
  if (!hasTeams(dataDir)) return;
  // The passphrase is written afterwards, so its presence shows that the account exists.
  if (!existsSync(join(dataDir, GATEWAY, 'passphrase')))
    await registerGateway(dataDir, plan, io.signal).catch(setUpFailure('gateway', io.signal));
  const url = urlOf(plan, 'apps');
  const words = programOptions(devnet, GATEWAY, GATEWAY_ACCOUNT, {
    data: join(dataDir, GATEWAY, 'data'),
    port: new URL(url).port,
    'public-url': url,
  });
  await startService(devnet, GATEWAY, ['gateway', 'serve', ...words], `${url}/healthz`);
}

/** The addresses of the servers that this devnet has started, and how to try them. */
export function describeServers(dataDir: string, plan: DevnetPlan): string {
  const [url, token] = [urlOf(plan, 'hospital-fhir'), tokenOf(dataDir, HOSPITAL_SERVER)];
  const hospital = `hospital systems of ${HOME}, for the ${WARD.name} (docs/INTEGRATION.md):
  FHIR server       ${url}, under the account ${PROGRAM_ACCOUNT}
  HL7 v2 over MLLP  127.0.0.1:${portOf(plan, 'mllp')}
  OpenID provider   ${urlOf(plan, 'openid')}
  export to pull    ${urlOf(plan, 'bulk-source')}
  staff page        ${url}/staff
  sign in there or on the pages as ${WARD.lead}, with ${seededPassphrase(plan.seed, WARD.lead)}
try: curl -H 'Authorization: Bearer ${token}' ${url}/Patient
`;
  return [
    tokenOf(dataDir, DOCTOR_SERVER) && `FHIR server of a doctor: ${urlOf(plan, 'doctor-fhir')}\n`,
    existsSync(join(dataDir, GATEWAY))
      ? `gateway for phone apps (docs/DEVICES.md): ${urlOf(plan, 'apps')}\n`
      : '',
    token && hospital,
  ].join('');
}

/** Shell variables for the servers that this devnet has started. */
export function hospitalVariables(dataDir: string, plan: DevnetPlan): Record<string, string> {
  const [doctor, hospital] = [tokenOf(dataDir, DOCTOR_SERVER), tokenOf(dataDir, HOSPITAL_SERVER)];
  return {
    ...(doctor !== undefined && { PHR_FHIR_URL: urlOf(plan, 'doctor-fhir'), PHR_FHIR_TOKEN: doctor }),
    ...(hospital !== undefined && {
      PHR_HOSPITAL_URL: urlOf(plan, 'hospital-fhir'),
      PHR_HOSPITAL_TOKEN_FILE: join(dataDir, HOSPITAL_SERVER, 'token'),
      PHR_MLLP_PORT: String(portOf(plan, 'mllp')),
      PHR_BULK_SOURCE_URL: urlOf(plan, 'bulk-source'),
    }),
  };
}

/** The settings are written last, so their presence shows that the ward exists. */
async function prepareHospital(devnet: Devnet, file: string): Promise<void> {
  const { dataDir, plan, io } = devnet;
  const team = await openWard(dataDir, plan, io.signal).catch(setUpFailure(WARD.name, io.signal));
  writeSecret(devnet, HOSPITAL_SERVER, 'openid-secret', OPENID_CLIENTS.fhir);
  const settings = {
    issuer: urlOf(plan, 'openid'),
    client_id: OPENID_CLIENTS.fhir,
    client_secret_file: 'openid-secret',
    access: [{ group: WARD.group, teams: [team], scope: 'user/*.cruds', pages: ['hl7'], purpose: 'TREAT' }],
  };
  writeFileSync(file, `${JSON.stringify(settings, undefined, 2)}\n`);
}

/** A partly finished set-up cannot be repeated, because its account is already registered. */
function setUpFailure(name: string, signal: AbortSignal): (cause: unknown) => never {
  return (cause) => {
    if (signal.aborted) throw cause;
    throw new DevnetError(
      'scenario-failed',
      [`the ${name} could not be set up: ${String(cause)}`, 'start again with --fresh'],
      { cause },
    );
  };
}

async function startFhirServer(
  devnet: Devnet,
  name: string,
  account: string,
  url: string,
  more: Record<string, string>,
): Promise<void> {
  const words = programOptions(devnet, name, account, {
    port: new URL(url).port,
    'token-file': join(devnet.dataDir, name, 'token'),
    'number-system': NUMBER_SYSTEM,
    ...more,
  });
  await startService(devnet, name, ['fhir', ...words], `${url}/metadata`);
}

/** The command line of a program that signs in at the home node. */
function programOptions(
  devnet: Devnet,
  name: string,
  account: string,
  more: Record<string, string>,
): string[] {
  const options = {
    node: homeNode(devnet.plan).apiUrl,
    genesis: genesisFile(devnet.dataDir),
    // A devnet's genesis is too old to confirm the members after `add-node`.
    members: TRUST_NODE,
    account,
    'passphrase-file': writeSecret(devnet, name, 'passphrase', account),
    ...more,
  };
  return Object.entries(options).flatMap(([option, value]) => [`--${option}`, value]);
}

async function startService(
  { dataDir, io: { signal } }: Devnet,
  name: string,
  words: readonly string[],
  probe: string,
  entry?: string,
): Promise<void> {
  const id = spawnPhr(dataDir, name, words, entry);
  recordProcess(dataDir, name, id);
  const isReady = await poll(
    async () => {
      if (processState(id) === 'gone')
        throw new DevnetError('node-ended', [
          `the process "${name}" has ended`,
          ...lastLogLines(dataDir, name),
        ]);
      const answer = await fetch(probe, { signal }).catch(() => undefined);
      return answer?.ok === true ? true : undefined;
    },
    { timeoutMs: READY_TIMEOUT_MS, signal },
  );
  if (isReady === undefined) throw new DevnetError('not-ready', [`${probe} does not answer`]);
}

/** Writes the seeded secret of an account or client into a process's directory, unless the file exists. Returns its path. */
function writeSecret({ dataDir, plan }: Devnet, directory: string, name: string, owner: string): string {
  const file = join(dataDir, directory, name);
  mkdirSync(join(dataDir, directory), { recursive: true });
  if (!existsSync(file)) writeFileSync(file, `${seededPassphrase(plan.seed, owner)}\n`, { mode: 0o600 });
  return file;
}

function tokenOf(dataDir: string, name: string): string | undefined {
  const file = join(dataDir, name, 'token');
  return existsSync(file) ? readFileSync(file, 'utf8').trim() : undefined;
}

const hasTeams = (dataDir: string): boolean =>
  decodeGenesis(readFileSync(genesisFile(dataDir))).version >= TEAM_RULES;
