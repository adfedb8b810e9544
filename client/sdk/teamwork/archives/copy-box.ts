/** The box of a copy (SCHEME 13): its sender tells an archive the secrets of some records of one patient. */
import {
  concatBytes,
  CryptoError,
  decode,
  encodeUserData,
  expectBytes,
  expectInteger,
  expectLink,
  expectList,
  expectMap,
  expectText,
  sealBox,
  toBase64Url,
  toHex,
  unsealBox,
  utf8,
  type CID,
  type SealKeyPair,
} from '#crypto';
import { CARE_PERIODS_MAX } from '#consensus/ledger';
import { COPY_RECORDS_MAX, type CopyRecipient, type WaitingCopy } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { PatientName } from '../teams/patient-name.ts';

const ID_BYTES = 32;
const TEXT_LENGTH_MAX = 256;

export interface CopiedRecord {
  readonly id: Uint8Array;
  readonly header: CID;
  readonly sequence: number;
  readonly previous: Uint8Array | null;
  /** Null for a record that is derived or was written for other teams. */
  readonly secret: Uint8Array | null;
  /** Set if it is the writer's own, and was written for the teams in `writtenFor`. */
  readonly isForOthers?: boolean;
}

export interface CopyContents {
  readonly patient: Uint8Array;
  readonly identity: PatientName | undefined;
  readonly writtenFor?: readonly Uint8Array[];
  readonly records: readonly CopiedRecord[];
}

const contextOf = (chainId: Uint8Array, archive: Uint8Array): Uint8Array =>
  concatBytes(utf8('archive-copy'), chainId, archive);

/** Resolves when the node has the copy on its disk. The patient is named only to an archive that gets a secret. */
export async function sendCopy(
  { api, backend, chainId, keys }: Connection,
  { archive, keyNumber, seal }: CopyRecipient,
  { patient, identity, writtenFor = [], records }: CopyContents,
  options: CallOptions,
): Promise<void> {
  const headers = records.flatMap(({ header, secret }) => (secret ? String(header) : []));
  const named = identity && headers.length > 0 ? [identity.name, identity.born, identity.number ?? ''] : [];
  const plaintext = encodeUserData({
    patient,
    identity: named.map((text) => text.slice(0, TEXT_LENGTH_MAX).toWellFormed()),
    writtenFor: [...writtenFor],
    records: records.map(({ id, header, sequence, previous, secret, isForOthers = false }) => ({
      id,
      header,
      sequence,
      previous,
      secret,
      isForOthers,
    })),
  });
  const box = sealBox(backend, {
    sender: { id: keys.id, secretKey: keys.sign.secretKey },
    recipientSeal: seal,
    context: contextOf(chainId, archive),
    plaintext,
  });
  plaintext.fill(0);
  const json = { archive: toHex(archive), keyNumber, box: toBase64Url(box), headers };
  await api.bytes({ method: 'POST', path: '/copies', json }, 0, options);
}

/** Undefined unless the box opens, is well formed, and was signed with one of `signKeys`. */
export function openCopyBox(
  { backend, chainId }: Connection,
  { box, sender }: WaitingCopy,
  keys: { archive: Uint8Array; recipient: SealKeyPair; signKeys: readonly Uint8Array[] },
): CopyContents | undefined {
  try {
    const context = contextOf(chainId, keys.archive);
    const { plaintext, signature, message } = unsealBox({
      box,
      senderId: sender,
      recipient: keys.recipient,
      context,
    });
    const isSigned = keys.signKeys.some((key) => backend.signatures.verify(signature, message, key));
    return isSigned ? decodeContents(plaintext) : undefined;
  } catch (error) {
    if (error instanceof CryptoError) return undefined;
    throw error;
  }
}

const idOrNull = (value: unknown): Uint8Array | null =>
  value === null ? null : expectBytes(value, ID_BYTES, 'id');

function decodeContents(bytes: Uint8Array): CopyContents {
  const contents = expectMap(
    decode(bytes, bytes.length),
    ['patient', 'identity', 'writtenFor', 'records'],
    'copy',
  );
  const [name, born = '', number] = expectList(contents.identity, 0, 3, 'identity').map((text) =>
    expectText(text, TEXT_LENGTH_MAX, 'identity'),
  );
  return {
    patient: expectBytes(contents.patient, ID_BYTES, 'patient'),
    identity: name ? { name, born, ...(number && { number }) } : undefined,
    writtenFor: expectList(contents.writtenFor, 0, CARE_PERIODS_MAX, 'teams').map((id) =>
      expectBytes(id, ID_BYTES, 'team'),
    ),
    records: expectList(contents.records, 1, COPY_RECORDS_MAX, 'records').map((value) => {
      const record = expectMap(
        value,
        ['id', 'header', 'sequence', 'previous', 'secret', 'isForOthers'],
        'record',
      );
      return {
        id: expectBytes(record.id, ID_BYTES, 'id'),
        header: expectLink(record.header, 'header', 'dag-cbor'),
        sequence: expectInteger(record.sequence, 0, Number.MAX_SAFE_INTEGER, 'sequence'),
        previous: idOrNull(record.previous),
        secret: idOrNull(record.secret),
        isForOthers: record.isForOthers === true,
      };
    }),
  };
}
