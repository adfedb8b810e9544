/**
 * The checks that several calls share. For a result of an earlier call, such as a hit, they ask only for the properties
 * that no call can do without, because programs store and rebuild such results.
 */
import {
  byKind,
  bytes,
  callback,
  id,
  isObject,
  kind,
  list,
  listOrSet,
  maybe,
  number,
  numeric,
  object,
  optional,
  orText,
  primitive,
  properties,
  text,
  time,
  withMethod,
  type Check,
  type Checks,
} from './checks.ts';

export const ids = list(id);
export const texts = list(text);
export const flag = maybe(primitive('true or false'));
export const label = maybe(primitive('a string'));
export const maybeId = maybe(id);
export const maybeText = maybe(text);
export const maybeNumber = maybe(numeric);
export const maybeCallback = maybe(callback);
export const maybeObject = maybe(object());
export const optionalId = optional(id);
export const optionalText = optional(text);
export const labels = maybe(listOrSet(text));

export const CALL_OPTIONS: Checks = {
  signal: maybe(object({ addEventListener: callback })),
  timeoutMs: maybeNumber,
  onProgress: maybeCallback,
  patienceMs: maybeNumber,
  reports: label,
  isBackground: flag,
  together: maybeNumber,
  summary: label,
  known: maybe(object({ get: callback })),
};

/** Plain `CallOptions`. A value that is no object is ignored. */
export const options = maybe(properties(CALL_OPTIONS));

/** An optional last argument. `map` and `forEach` put their index there. */
export const settings =
  (checks: Checks): Check =>
  (value, name) =>
    typeof value === 'number' ? value : maybe(object(checks))(value, name);

export const optionsWith = (checks: Checks): Check => settings({ ...CALL_OPTIONS, ...checks });

export const cid = object({ multihash: object() });
export const backend = object({ group: object(), signatures: object() });
export const publicKeys = object({ sign: bytes, seal: bytes, delegate: bytes, possession: bytes });
const keyPair = object({ publicKey: bytes, secretKey: bytes });
export const personKeys = object({
  id,
  sign: keyPair,
  seal: keyPair,
  delegate: object({ public: bytes, secret: bytes }),
  publicKeys,
  root: bytes,
});
export const credential = object({ name: text, passphrase: text });
export const hit = object({ recordId: id, patient: id, header: cid, writer: id, compartment: object() });
export const hits = list(hit);
export const resource = object({ resourceType: text });
export const vault = object({ keyrings: list(object()) });
export const keywords = orText(texts);

export const unlock = byKind({
  passphrase: { name: text, passphrase: text },
  passkey: { prf: bytes },
  'recovery-code': { code: text },
});
export const store = maybe(withMethod('put'));

export const noArguments = { options };
export const newest = optionsWith({ limit: maybeNumber });
export const FILING = { month: maybeText, labels };
export const FILE = { file: text, category: text, month: text };
export const GRANT = {
  delegate: id,
  categories: texts,
  expiresAtMs: time,
  purpose: optionalText,
  includeNew: flag,
  threshold: maybe(number),
  request: maybeId,
  key: label,
};
export const letter = object({
  patient: maybeText,
  born: optionalText,
  sex: optionalText,
  message: optionalText,
  partOf: optionalText,
});
export const SCOPE = { categories: optional(texts), months: optional(texts) };
export const QUERY = { ...SCOPE, type: optionalText, text: optionalText, limit: optional(number) };

/** The options of every way to make a client. A bad `genesis` has its own error, `genesis-malformed`. */
export const CLIENT_OPTIONS: Checks = {
  vault: maybe(vault),
  members: maybeText,
  fetch: optional(callback),
  offlineStore: store,
  reportStore: store,
  journalStore: store,
  writeName: flag,
  localCodes: maybe(
    kind(
      'the result of parseLocalCodes, or a function',
      (value) => isObject(value) || typeof value === 'function',
    ),
  ),
  onUnmappedCode: maybeCallback,
};
