/**
 * The files of the apps' enrolments. Their roots are sealed to the gateway's account, because hashing a
 * passphrase for each of them would delay a start by minutes.
 */
import { derivePersonKeys, fromBase64Url, fromHex, ROOT_BYTES, toBase64Url, toHex, utf8 } from '#crypto';
import { emptyVault, type AppKind, type GatewayAccount, type PhrClient } from '#client/sdk';
import { readEnrolmentFile, writeEnrolmentFile, type GatewayEnrolment } from '../enrolment/enrolment-file.ts';
import { enrolmentDirectory } from '../enrolment/folders.ts';
import { GatewayError } from '../gateway-error.ts';

export interface AppEnrolment extends GatewayEnrolment {
  readonly app: AppKind;
  /** By the ledger's clock. */
  readonly createdMs: number;
}

/** The place of an institution's gateway. */
export interface GatewaySite {
  /** The client of the gateway's account. */
  readonly client: PhrClient;
  readonly directory: string;
  readonly nodeUrl: string;
  readonly genesis: Uint8Array;
  readonly members?: string | undefined;
}

type Secrets = Pick<AppEnrolment, 'app' | 'createdMs'> & { readonly root: string };

export function createAppEnrolment(
  site: GatewaySite,
  account: GatewayAccount,
  { name, patient, app, createdMs }: Pick<AppEnrolment, 'name' | 'patient' | 'app' | 'createdMs'>,
): AppEnrolment {
  const { client, nodeUrl } = site;
  const secrets = { root: toHex(client.backend.random(ROOT_BYTES)), app, createdMs };
  writeEnrolmentFile(enrolmentDirectory(site.directory, name), {
    version: 1,
    patient: toHex(patient),
    nodeId: toHex(client.nodeId),
    nodeUrl,
    genesis: toBase64Url(site.genesis),
    // Padded, so that the file's size does not reveal the app.
    vault: toBase64Url(account.seal(patient, utf8(JSON.stringify(secrets).padEnd(256)))),
  });
  return enrolmentOf(site, name, patient, secrets);
}

/** @throws GatewayError `disk-damaged` */
export async function openAppEnrolment(
  site: GatewaySite,
  account: GatewayAccount,
  name: string,
): Promise<AppEnrolment> {
  const file = readEnrolmentFile(enrolmentDirectory(site.directory, name));
  const patient = fromHex(file?.patient ?? '');
  const opened =
    typeof file?.vault === 'string' ? await account.open(patient, fromBase64Url(file.vault)) : undefined;
  if (opened === undefined) throw new GatewayError('disk-damaged', { enrolment: name });
  return enrolmentOf(site, name, patient, JSON.parse(new TextDecoder().decode(opened)) as Secrets);
}

function enrolmentOf(
  { client, directory, nodeUrl, genesis, members }: GatewaySite,
  name: string,
  patient: Uint8Array,
  { root, app, createdMs }: Secrets,
): AppEnrolment {
  return {
    name,
    app,
    createdMs,
    directory: enrolmentDirectory(directory, name),
    gatewayDirectory: directory,
    patient,
    nodeId: toHex(client.nodeId),
    nodeUrl,
    genesis,
    members,
    keys: derivePersonKeys(client.backend, fromHex(root)),
    vault: { ...emptyVault(), trust: client.vault.trust },
  };
}
