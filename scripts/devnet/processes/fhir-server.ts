import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CliIo } from '#cli';
import { DevnetError } from '../devnet-error.ts';
import { lastLogLines, nodeFiles, spawnPhr } from './spawn.ts';
import type { DevnetPlan } from '../plan.ts';
import { poll } from '../poll.ts';
import { genesisFile } from '../prepare.ts';
import { processState } from './process-table.ts';
import { READY_TIMEOUT_MS } from './readiness.ts';
import { seededPassphrase } from '../seeded-keys.ts';
import { recordProcess } from '../state-file.ts';

/** The doctor of the clinic whose hospital runs a FHIR server for her, beside its own node, and who registers patients there. */
const DOCTOR = 'alice-berg';
const REGISTRAR = 'north-admin-1';
const HOME = 'north';
const NAME = 'fhir';

interface Place {
  readonly port: number;
  readonly url: string;
  readonly nodeUrl: string;
  readonly token: string;
  readonly passphrase: string;
  readonly registrarPassphrase: string;
  readonly codes: string;
}

function placeOf(dataDir: string, plan: DevnetPlan): Place {
  const home = plan.nodes.find(({ name }) => name === HOME);
  if (home === undefined) throw new DevnetError('wrong-plan', [`the clinic needs the node ${HOME}`]);
  const { directory } = nodeFiles(dataDir, NAME);
  // Peers and API of the node have the ports before it.
  const port = home.peerPort + 2;
  return {
    port,
    url: `http://127.0.0.1:${port}/fhir`,
    nodeUrl: home.apiUrl,
    token: join(directory, 'token'),
    passphrase: join(directory, 'passphrase'),
    registrarPassphrase: join(directory, 'registrar-passphrase'),
    codes: join(directory, 'codes'),
  };
}

/** Starts it and returns when it answers. @throws DevnetError `node-ended`, `not-ready` */
export async function startFhir(
  dataDir: string,
  plan: DevnetPlan,
  io: Pick<CliIo, 'out' | 'signal'>,
): Promise<void> {
  const { port, url, nodeUrl, token, passphrase, registrarPassphrase, codes } = placeOf(dataDir, plan);
  mkdirSync(nodeFiles(dataDir, NAME).directory, { recursive: true });
  writeFileSync(passphrase, `${seededPassphrase(plan.seed, DOCTOR)}\n`, { mode: 0o600 });
  writeFileSync(registrarPassphrase, `${seededPassphrase(plan.seed, REGISTRAR)}\n`, { mode: 0o600 });
  const person = ['--account', DOCTOR, '--passphrase-file', passphrase, '--genesis', genesisFile(dataDir)];
  const listen = ['--port', String(port), '--token-file', token];
  const office = [
    '--registrar',
    REGISTRAR,
    '--registrar-passphrase-file',
    registrarPassphrase,
    '--codes',
    codes,
  ];
  const matching = [
    '--number-system',
    'urn:phr-mesh:clinic',
    '--shared',
    join(nodeFiles(dataDir, NAME).directory, 'shared'),
  ];
  const id = spawnPhr(dataDir, NAME, [
    'fhir',
    '--node',
    nodeUrl,
    ...person,
    ...listen,
    ...office,
    ...matching,
  ]);
  recordProcess(dataDir, NAME, id);
  const isReady = await poll(
    async () => {
      if (processState(id) === 'gone')
        throw new DevnetError('node-ended', ['the FHIR server has ended', ...lastLogLines(dataDir, NAME)]);
      const answer = await fetch(`${url}/metadata`, { signal: io.signal }).catch(() => undefined);
      return answer?.ok === true ? true : undefined;
    },
    { timeoutMs: READY_TIMEOUT_MS, signal: io.signal },
  );
  if (isReady === undefined) throw new DevnetError('not-ready', ['the FHIR server does not answer']);
  io.out(`FHIR server of a doctor: ${url}\n`);
}

/** For whoever calls it; undefined where none was started. */
export function fhirAccess(dataDir: string, plan: DevnetPlan): { url: string; token: string } | undefined {
  if (!existsSync(nodeFiles(dataDir, NAME).directory)) return undefined;
  const { url, token } = placeOf(dataDir, plan);
  return existsSync(token) ? { url, token: readFileSync(token, 'utf8').trim() } : undefined;
}
