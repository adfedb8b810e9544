/** The package's other functions. Each is a plain arrow function, so that a bundler can drop those that are not used. */
import { isProtocol, STUDY_TITLE_LENGTH_MAX } from '#client/clinical';
import * as sdk from '../index.ts';
import {
  bytes,
  callback,
  checked,
  given,
  id,
  list,
  listOrSet,
  maybe,
  number,
  object,
  optional,
  orText,
  text,
  time,
  type Check,
  type Checks,
} from './checks.ts';
import {
  backend,
  flag,
  label,
  labels,
  maybeNumber,
  maybeText,
  options,
  personKeys,
  publicKeys,
  settings,
  store,
  texts,
  unlock,
  vault,
} from './shapes.ts';

/** For a parameter that takes any value, or refuses a wrong one with an error of its own. */
const unchecked: Check = (value) => value;
const client = object({ people: object() });
const enrolmentCode = object({
  patient: id,
  chainId: id,
  nodeId: id,
  secret: bytes,
  nodeUrl: text,
  expiresAtMs: time,
});
/** Released calls document a `RangeError`, which programs may catch, so it stays and gets a `ClientError`'s code and facts. */
function outOfRange(argument: string, expected: string): RangeError {
  const { message, code, facts } = new sdk.ClientError('input-invalid', {
    what: `${argument} must be ${expected}`,
    argument,
  });
  return Object.assign(new RangeError(message), { code, facts });
}
const inRange =
  (expected: string, test: (value: string) => boolean): Check =>
  (value, name) => {
    if (value === undefined || !test(value as string)) throw outOfRange(name, expected);
    return value;
  };
const month = inRange('a month as YYYY-MM', (value) => /^\d{4}-(?:0[1-9]|1[0-2])$/.test(value));
const protocol = inRange('the id of a protocol', isProtocol);
const title: Check = (value, name) =>
  inRange(
    `at most ${STUDY_TITLE_LENGTH_MAX} characters long`,
    ({ length }) => length <= STUDY_TITLE_LENGTH_MAX,
  )(text(value, name), name);
const lines = list(object());
const records = list(object({ hit: object() }));
const NODE: Checks = { baseUrl: text, backend, fetch: optional(callback) };
const PROOF: Checks = { backend, genesis: unchecked, file: bytes };

export const auditCsv: typeof sdk.auditCsv = (...args) =>
  sdk.auditCsv(...checked(args, { range: object({ lines }) }));

export const auditNdjson: typeof sdk.auditNdjson = (...args) =>
  sdk.auditNdjson(...checked(args, { range: object({ patient: id, lines }) }));

export const auditRange: typeof sdk.auditRange = (...args) =>
  sdk.auditRange(
    ...checked(args, {
      audit: object({ lines }),
      range: settings({ from: maybeNumber, to: maybeNumber }),
    }),
  );

export const blobSource: typeof sdk.blobSource = (...args) =>
  sdk.blobSource(...checked(args, { blob: object({ size: number }) }));

export const derivePersonKeys: typeof sdk.derivePersonKeys = (...args) =>
  sdk.derivePersonKeys(...checked(args, { backend, root: orText(bytes) }));

export const encodeDeviceAnswer: typeof sdk.encodeDeviceAnswer = (...args) =>
  sdk.encodeDeviceAnswer(
    ...checked(args, {
      backend,
      code: enrolmentCode,
      device: object({ sign: object({ secretKey: orText(bytes) }), publicKeys }),
    }),
  );

export const encodeEnrolmentCode: typeof sdk.encodeEnrolmentCode = (...args) =>
  sdk.encodeEnrolmentCode(...checked(args, { code: enrolmentCode }));

export const indexedDbStore: typeof sdk.indexedDbStore = (...args) =>
  sdk.indexedDbStore(...checked(args, { name: label }));

export const inviteDevice: typeof sdk.inviteDevice = (...args) =>
  sdk.inviteDevice(
    ...checked(args, {
      backend,
      init: object({ patient: id, chainId: id, nodeId: id, nodeUrl: text, nowMs: time }),
    }),
  );

export const keywordsOf: typeof sdk.keywordsOf = (...args) =>
  sdk.keywordsOf(
    ...checked(args, {
      resource: unchecked,
      context: object({ category: text, month: text, author: maybeText, keywordsMax: maybeNumber }),
    }),
  );

export const listAttachedFiles: typeof sdk.listAttachedFiles = (...args) =>
  sdk.listAttachedFiles(...checked(args, { records }));

export const monthsBetween: typeof sdk.monthsBetween = (...args) => {
  const months = checked(args, { first: month, last: month });
  try {
    return sdk.monthsBetween(...months);
  } catch {
    throw outOfRange('last', 'first or a later month, within 100 years');
  }
};

export const newRecoveryCode: typeof sdk.newRecoveryCode = (...args) =>
  sdk.newRecoveryCode(...checked(args, { backend: optional(backend) }));

export const openAttached: typeof sdk.openAttached = async (...args) =>
  await sdk.openAttached(
    ...checked(args, { files: object({ open: callback }), init: object({ patient: id, records }), options }),
  );

export const openVault: typeof sdk.openVault = async (...args) =>
  await sdk.openVault(...checked(args, { backend, init: object({ passphrase: text }) }));

export const parseCoveringLetter: typeof sdk.parseCoveringLetter = (...args) =>
  sdk.parseCoveringLetter(...checked(args, { keywords: texts }));

export const parseLocalCodes: typeof sdk.parseLocalCodes = (...args) =>
  sdk.parseLocalCodes(...checked(args, { file: given }));

export const parseResource: typeof sdk.parseResource = (...args) =>
  sdk.parseResource(...checked(args, { bytes: given }));

export const readDeviceAnswer: typeof sdk.readDeviceAnswer = (...args) =>
  sdk.readDeviceAnswer(
    ...checked(args, { backend, init: object({ code: enrolmentCode, answer: text, nowMs: maybeNumber }) }),
  );

export const readEnrolmentCode: typeof sdk.readEnrolmentCode = (...args) =>
  sdk.readEnrolmentCode(...checked(args, { text }));

export const readGrant: typeof sdk.readGrant = (...args) =>
  sdk.readGrant(...checked(args, { get: callback, id }));

export const readPerson: typeof sdk.readPerson = (...args) =>
  sdk.readPerson(...checked(args, { get: callback, id }));

export const readRecord: typeof sdk.readRecord = (...args) =>
  sdk.readRecord(...checked(args, { get: callback, id }));

export const recordedBy: typeof sdk.recordedBy = (...args) =>
  sdk.recordedBy(...checked(args, { kind: text }));

export const resourceRecord: typeof sdk.resourceRecord = (...args) =>
  sdk.resourceRecord(
    ...checked(args, {
      resource: given,
      init: settings({
        category: maybeText,
        month: maybeText,
        bytes: maybe(bytes),
        author: maybeText,
        keywords: maybe(listOrSet(text)),
        labels,
      }),
    }),
  );

export const reviewAccess: typeof sdk.reviewAccess = async (...args) =>
  await sdk.reviewAccess(...checked(args, { client, options }));

export const rootFromRecoveryCode: typeof sdk.rootFromRecoveryCode = (...args) =>
  sdk.rootFromRecoveryCode(...checked(args, { code: text }));

export const sealVault: typeof sdk.sealVault = async (...args) =>
  await sdk.sealVault(
    ...checked(args, {
      backend,
      init: object({ keys: personKeys, vault, passphrase: text, kdf: maybeText }),
    }),
  );

export const studyPurpose: typeof sdk.studyPurpose = (...args) =>
  sdk.studyPurpose(...checked(args, { study: object({ protocol, title }) }));

export const unlockAccount: typeof sdk.unlockAccount = async (...args) =>
  await sdk.unlockAccount(
    ...checked(args, {
      node: object({
        ...NODE,
        nodeId: id,
        chainId: id,
        isNodeIdClaimed: flag,
        genesisBytes: maybe(bytes),
        vault: maybe(vault),
        members: maybeText,
        offlineStore: store,
      }),
      unlock,
      options,
    }),
  );

export const unwrapRoot: typeof sdk.unwrapRoot = async (...args) =>
  await sdk.unwrapRoot(...checked(args, { init: object({ wrapped: bytes, passphrase: text }) }));

export const updateOwner: typeof sdk.updateOwner = async (...args) =>
  await sdk.updateOwner(...checked(args, { client, options }));

export const verifyAudit: typeof sdk.verifyAudit = (...args) => sdk.verifyAudit(...checked(args, PROOF));

export const verifyAuditSegments: typeof sdk.verifyAuditSegments = (...args) =>
  sdk.verifyAuditSegments(
    ...checked(args, { backend, genesis: unchecked, source: object({ size: number, read: callback }) }),
  );

export const verifyEmergencyReceipt: typeof sdk.verifyEmergencyReceipt = (...args) =>
  sdk.verifyEmergencyReceipt(...checked(args, PROOF));

export const verifyFalseConversion: typeof sdk.verifyFalseConversion = (...args) =>
  sdk.verifyFalseConversion(...checked(args, PROOF));

export const verifyReceipt: typeof sdk.verifyReceipt = (...args) =>
  sdk.verifyReceipt(...checked(args, PROOF));

export const verifyTwoCertificates: typeof sdk.verifyTwoCertificates = (...args) =>
  sdk.verifyTwoCertificates(...checked(args, PROOF));

export const withFormerKeys: typeof sdk.withFormerKeys = async (...args) =>
  await sdk.withFormerKeys(...checked(args, { node: object(NODE), keys: personKeys, options }));

export const writeOwnerOnce: typeof sdk.writeOwnerOnce = async (...args) =>
  await sdk.writeOwnerOnce(...checked(args, { client, patient: id, options }));
