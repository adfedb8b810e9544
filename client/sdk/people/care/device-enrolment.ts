import { MINUTE_MS } from '#base';
import {
  CryptoError,
  decode,
  DOMAIN,
  encode,
  equalBytes,
  expectBytes,
  expectInteger,
  expectMap,
  expectText,
  fromBase64Url,
  personIdOf,
  prf,
  SEAL_PUBLIC_KEY_BYTES,
  toBase64Url,
  utf8,
  verifyPublicKeys,
  type Backend,
  type PersonKeys,
  type PublicKeys,
} from '#crypto';
import { signDeviceConsent, verifyDeviceConsent } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { servedDevice } from '../../keys/keyring/recipients.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/**
 * Device enrolment without a trusted intermediary. Two texts are exchanged by hand or by camera: the
 * patient's client creates a code, and the device answers with its public keys, authenticated by the code's
 * secret. An eavesdropper learns nothing from the answer and cannot alter it. Somebody who reads the code
 * before it is used could enrol another device, so a code is short-lived and for a single use.
 */
export const ENROLMENT_TIMEOUT_MS = 30 * MINUTE_MS;
const CODE_PREFIX = 'phr-enrol-';
const CODE_BYTES_MAX = 1024;
const ANSWER_BYTES_MAX = 4096;

/** A patient's invitation to a device. */
export interface EnrolmentCode {
  /** This id, `chainId`, `nodeId` and `secret` have 32 bytes each. */
  readonly patient: Uint8Array;
  /** Hash of the genesis: the device accepts no other network. */
  readonly chainId: Uint8Array;
  readonly nodeId: Uint8Array;
  readonly secret: Uint8Array;
  /** Origin of the node through which the device will write. */
  readonly nodeUrl: string;
  readonly expiresAtMs: number;
}

/** Makes a code with which a device can enrol for a patient. Discard it once `readDeviceAnswer` has accepted an answer. */
export function inviteDevice(
  backend: Backend,
  init: Omit<EnrolmentCode, 'secret' | 'expiresAtMs'> & { readonly nowMs: number },
): EnrolmentCode {
  const { patient, chainId, nodeId, nodeUrl, nowMs } = init;
  const secret = backend.random(32);
  return { patient, chainId, nodeId, nodeUrl, secret, expiresAtMs: nowMs + ENROLMENT_TIMEOUT_MS };
}

/** The code as a text to show, print or scan: about 300 characters. */
export function encodeEnrolmentCode(code: EnrolmentCode): string {
  return `${CODE_PREFIX}${toBase64Url(encode({ version: 1, ...code }))}`;
}

/**
 * Parses the text that `encodeEnrolmentCode` made.
 * @throws ClientError `input-invalid`
 */
export function readEnrolmentCode(text: string): EnrolmentCode {
  const trimmed = text.trim();
  if (!trimmed.startsWith(CODE_PREFIX)) throw new ClientError('input-invalid', { what: 'enrolment code' });
  return parseOrThrow('enrolment code', () => {
    const map = expectMap(
      decode(fromBase64Url(trimmed.slice(CODE_PREFIX.length)), CODE_BYTES_MAX),
      ['version', 'patient', 'chainId', 'nodeId', 'secret', 'nodeUrl', 'expiresAtMs'],
      'code',
    );
    expectInteger(map.version, 1, 1, 'version');
    return {
      patient: expectBytes(map.patient, 32, 'patient'),
      chainId: expectBytes(map.chainId, 32, 'chainId'),
      nodeId: expectBytes(map.nodeId, 32, 'nodeId'),
      secret: expectBytes(map.secret, 32, 'secret'),
      nodeUrl: expectText(map.nodeUrl, 256, 'nodeUrl'),
      expiresAtMs: expectInteger(map.expiresAtMs, 0, Number.MAX_SAFE_INTEGER, 'expiresAtMs'),
    };
  });
}

/** A device's public keys, and its signed consent to be enrolled for the patient. */
export interface DeviceAnswer {
  readonly keys: PublicKeys;
  /** See `signDeviceConsent`, 64 bytes. */
  readonly signature: Uint8Array;
}

/** Builds a device's answer for one patient on one network. */
export function deviceAnswer(
  backend: Backend,
  { chainId, patient }: Pick<EnrolmentCode, 'chainId' | 'patient'>,
  { publicKeys: keys, sign: { secretKey } }: Pick<PersonKeys, 'publicKeys' | 'sign'>,
): DeviceAnswer {
  return { keys, signature: signDeviceConsent(backend, chainId, patient, keys, secretKey) };
}

function macOf(code: EnrolmentCode, keys: PublicKeys): Uint8Array {
  return prf(
    DOMAIN.enrolment,
    code.secret,
    utf8(encodeEnrolmentCode(code)),
    personIdOf(keys),
    keys.possession,
  );
}

/**
 * A device's answer to an enrolment code, as about 2,000 characters. It holds the device's public keys and its
 * consent, authenticated by the code's secret.
 */
export function encodeDeviceAnswer(
  backend: Backend,
  code: EnrolmentCode,
  device: Pick<PersonKeys, 'publicKeys' | 'sign'>,
): string {
  const { keys, signature: consent } = deviceAnswer(backend, code, device);
  const { sign, seal, delegate, possession } = keys;
  const mac = macOf(code, keys);
  return toBase64Url(encode({ version: 1, sign, seal, delegate, possession, consent, mac }));
}

/**
 * Verifies a device's answer and returns its keys and consent, for `care.enrolDevice`.
 * @throws ClientError `input-invalid` for an expired code, another code's answer, or keys that cannot be registered.
 */
export function readDeviceAnswer(
  backend: Backend,
  init: { readonly code: EnrolmentCode; readonly answer: string; readonly nowMs: number },
): DeviceAnswer {
  if (init.nowMs >= init.code.expiresAtMs)
    throw new ClientError('input-invalid', { what: 'enrolment code expired' });
  const { keys, signature, mac } = parseOrThrow('enrolment answer', () => {
    const map = expectMap(
      decode(fromBase64Url(init.answer.trim()), ANSWER_BYTES_MAX),
      ['version', 'sign', 'seal', 'delegate', 'possession', 'consent', 'mac'],
      'answer',
    );
    expectInteger(map.version, 1, 1, 'version');
    return {
      keys: {
        sign: expectBytes(map.sign, 32, 'sign'),
        seal: expectBytes(map.seal, SEAL_PUBLIC_KEY_BYTES, 'seal'),
        delegate: expectBytes(map.delegate, 32, 'delegate'),
        possession: expectBytes(map.possession, 64, 'possession'),
      },
      signature: expectBytes(map.consent, 64, 'consent'),
      mac: expectBytes(map.mac, 32, 'mac'),
    };
  });
  const { chainId, patient } = init.code;
  const isTrue =
    equalBytes(mac, macOf(init.code, keys)) &&
    verifyPublicKeys(backend, keys) &&
    verifyDeviceConsent(backend, chainId, patient, keys, signature);
  if (!isTrue) throw new ClientError('input-invalid', { what: 'enrolment answer' });
  return { keys, signature };
}

function parseOrThrow<T>(what: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof CryptoError)) throw cause;
    throw new ClientError('input-invalid', { what }, { cause });
  }
}

/**
 * Registers a patient's device on the ledger, unless it already serves her. The ledger refuses any other known device.
 *
 * @returns its id
 * @throws ClientError `input-invalid`
 */
export async function registerDevice(
  { keys, submission, backend, state, chainId }: Connection,
  patient: Uint8Array,
  { keys: publicKeys, signature }: DeviceAnswer,
  options: CallOptions,
): Promise<Uint8Array> {
  const isConsent = verifyDeviceConsent(backend, chainId, patient, publicKeys, signature);
  if (!isConsent || !verifyPublicKeys(backend, publicKeys))
    throw new ClientError('input-invalid', { what: 'keys of the device' });
  const device = personIdOf(publicKeys);
  if (await followState(state, (get) => servedDevice(get, patient, device), options)) return device;
  const body = { keys: publicKeys, signature };
  await (equalBytes(patient, keys.id)
    ? submission.submit('device.enrol', body, options)
    : submission.submit('device.enrol-for', { ...body, patient }, options));
  return device;
}
