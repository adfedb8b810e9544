/** The recipient of a server's disclosure. The ledger stores it encrypted under the patient's keys. */
import { concatBytes, openRecipient, sealRecipient, utf8 } from '#crypto';
import { RULES, rulesAt, STATE, stateKeys, type AuditLine } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { isWiped, newestSeed } from '../../keys/keyring/seeds.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** The recipient as reported by the server. Fields that the server does not know are empty. */
export interface DisclosureRecipient {
  /** The name of the person who was signed in. */
  readonly user: string;
  /** The user's id at the institution's sign-in provider. */
  readonly userId: string;
  readonly client: string;
  /** A code of HL7's PurposeOfUse value set, such as `TREAT`. */
  readonly purpose: string;
}

const CATEGORY = 'demographics';
/** The stored format: each field's offset and length in bytes, filled with UTF-8 and then zeros. */
const FIELDS = { user: [0, 112], userId: [112, 80], client: [192, 96], purpose: [288, 28] } as const;

function encodeField(text: string, length: number): Uint8Array {
  const field = new Uint8Array(length);
  const ellipsis = utf8(new TextEncoder().encode(text).length > length ? '…' : '');
  const { written } = new TextEncoder().encodeInto(text, field.subarray(0, length - ellipsis.length));
  field.set(ellipsis, written);
  return field;
}

function decodeRecipient(content: Uint8Array): DisclosureRecipient {
  const read = ([offset, length]: readonly [number, number]): string =>
    new TextDecoder()
      .decode(content.subarray(offset, offset + length))
      .replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, '');
  return {
    user: read(FIELDS.user),
    userId: read(FIELDS.userId),
    client: read(FIELDS.client),
    purpose: read(FIELDS.purpose),
  };
}

/**
 * Returns undefined if the rules do not support recipients or the patient's keys are missing. The line then
 * has no recipient.
 */
export async function encryptRecipient(
  { backend, keys, state }: Connection,
  keyrings: Keyrings,
  { patient, recipient }: { readonly patient: Uint8Array; readonly recipient: DisclosureRecipient },
  options: CallOptions,
): Promise<Uint8Array | undefined> {
  const [{ get, height }, { seeds }] = await Promise.all([
    state.read([stateKeys.rules()], options),
    keyrings.load(patient, options),
  ]);
  const seed = newestSeed(seeds, CATEGORY)?.seed;
  if (rulesAt(get, height + 1) < RULES.disclosures || seed === undefined || isWiped(seed)) return undefined;
  const fields = Object.entries(FIELDS).map(([name, [, length]]) =>
    encodeField(recipient[name as keyof typeof FIELDS], length),
  );
  return sealRecipient(backend, { seed, sender: keys.id }, concatBytes(...fields));
}

/** Ignores undecryptable keys, so that the access history stays readable without them. */
function unlessUnopenable(error: unknown): undefined {
  if (!(error instanceof ClientError) || error.code !== 'record-invalid') throw error;
}

/** See `Audit.recipients`. */
export async function readRecipients(
  { state }: Connection,
  keyrings: Keyrings,
  { patient, lines }: { readonly patient: Uint8Array; readonly lines: readonly AuditLine[] },
  options: CallOptions,
): Promise<(DisclosureRecipient | undefined)[]> {
  const isReport = ({ kind }: AuditLine): boolean => kind === 'access.report';
  const keys = lines.filter(isReport).map(({ transaction }) => STATE.disclosure.key(transaction));
  const proven = keys.length === 0 ? undefined : await state.read(keys, options);
  const boxes = lines.map((line) =>
    proven && isReport(line) ? STATE.disclosure.read(proven.get, line.transaction)?.recipient : undefined,
  );
  const keyring = boxes.some(Boolean)
    ? await keyrings.load(patient, options).catch(unlessUnopenable)
    : undefined;
  const seeds = keyring?.seeds.filter(({ category }) => category === CATEGORY).toReversed() ?? [];
  return lines.map(({ actor: sender }, i) => {
    const box = boxes[i];
    for (const { seed } of seeds) {
      const content = box && openRecipient({ seed, sender }, box);
      if (content !== undefined) return decodeRecipient(content);
    }
    return undefined;
  });
}
