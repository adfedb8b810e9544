import {
  equalBytes,
  sealBox,
  sealKeyBox,
  writerKit,
  type CID,
  type Compartment,
  type OpenGeneration,
  type WriterKit,
} from '#crypto';
import { hasNeverHadKeys, KEYRING_ENTRIES_MAX, type Bodies, type Person } from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import { chunks } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { keyringEntryContext } from './open-keyring.ts';
import {
  encodeKeyringContents,
  KEYRING_CONTENTS_BYTES_MAX,
  KEYRING_DEVICES_MAX,
  PADDING_DEVICE_ID,
  type GenerationSeed,
  type KeyringContents,
} from '../../network/vault/keyring-contents.ts';
import { isWiped, newestSeed } from './seeds.ts';
import { readKeyringRecipients, type KeyringRecipient } from './recipients.ts';

export interface Sealing {
  readonly contents: KeyringContents;
  readonly kitSerial: number;
  /** The serial of the newest seeds, which a `keyring.give` names. */
  readonly giftSerial: number;
  readonly derive: (seed: GenerationSeed, period: string) => Compartment;
  /** People whom the user has chosen to make readers. Nobody else who lacks the keys gets a box. */
  readonly newReaders: readonly Uint8Array[];
  /** People get a key box with this secret in place of a list of seeds. */
  readonly generation?: OpenGeneration | undefined;
  /** Present when that generation is new. */
  readonly start?: Pick<Bodies['keyring.start'], 'commitments' | 'backLinks' | 'supplement' | 'locked'>;
  /** A supplement that was just stored. It is the whole result for a patient who has only a card. */
  readonly supplemented?: Submitted | undefined;
  /** True if the sender has the keys through a team, and gets no personal box. */
  readonly isCarer?: boolean;
  /** The patient has chosen to start a new record. */
  readonly isRestart: boolean;
}

/**
 * Seals the contents to the patient's readers and devices, stores the boxes and puts their links on the
 * ledger. `own` in the result is the link of this client's box.
 * @throws ClientError `no-access` when this client is not a reader, or one of `newReaders` is not in charge
 * of the patient
 */
export async function sealKeyring(
  connection: Connection,
  sealing: Sealing,
  options: CallOptions,
): Promise<{ submitted: Submitted; own: CID | undefined }> {
  const { keys, submission, blocks } = connection;
  const { contents, kitSerial, giftSerial, start } = sealing;
  const { patient } = contents;
  const devices = [...contents.devices.map(({ device }) => device), ...sealing.newReaders];
  const recipients = selectRecipients(
    await readKeyringRecipients(connection, patient, devices, options),
    keys.id,
    sealing,
  );
  if (!sealing.isRestart) await refuseRestart(connection, patient, recipients, options);
  const sealed = recipients.flatMap((recipient) => {
    const bytes = boxFor(connection, sealing, recipient.person);
    return bytes ? { ...recipient, bytes } : [];
  });
  const links = await blocks.put(
    sealed.map(({ bytes }) => ({ codec: 'raw', bytes })),
    options,
  );
  const boxes = sealed.flatMap((one, i) => (links[i] ? { ...one, box: links[i] } : []));
  const isGift = (one: KeyringRecipient): boolean => one.needsGift && !equalBytes(one.person.id, keys.id);
  const entries = boxes
    .filter((one) => !isGift(one))
    .map(({ person, box }) => ({ recipient: person.id, box }));
  let submitted = sealing.supplemented;
  if (start) {
    submitted = await submission.submit('keyring.start', { patient, kitSerial, entries, ...start }, options);
  } else {
    // There may be more recipients than fit into one update. The patient's own entry is in the first.
    for (const some of chunks(entries, KEYRING_ENTRIES_MAX))
      submitted = await submission.submit('keyring.update', { patient, entries: some, kitSerial }, options);
  }
  for (const { person, box } of boxes.filter(isGift)) {
    const body = {
      patient,
      recipient: person.id,
      recipientKey: person.keys.sign,
      box,
      kitSerial: giftSerial,
    };
    submitted = await submission.submit('keyring.give', body, options);
  }
  if (submitted === undefined)
    throw errorFor('recipient-not-allowed', { what: 'nobody to seal the keys to' });
  return { submitted, own: entries.find(({ recipient }) => equalBytes(recipient, keys.id))?.box };
}

/**
 * Prevents an accidental key restart. If a recovered patient who is not yet a reader seals any keys, the
 * ledger irreversibly starts a new record.
 */
async function refuseRestart(
  { keys, state }: Connection,
  patient: Uint8Array,
  recipients: readonly KeyringRecipient[],
  options: CallOptions,
): Promise<void> {
  const wouldRestart =
    equalBytes(patient, keys.id) &&
    recipients.some(({ person, needsGift }) => needsGift && equalBytes(person.id, patient));
  if (wouldRestart && !(await followState(state, (get) => hasNeverHadKeys(get, patient), options)))
    throw errorFor('keyring-shut');
}

/** Selects the recipients in `all` who get a box from `sender`. */
function selectRecipients(
  all: readonly KeyringRecipient[],
  sender: Uint8Array,
  { contents, newReaders, isCarer = false }: Sealing,
): KeyringRecipient[] {
  const find = (id: Uint8Array): KeyringRecipient | undefined =>
    all.find(({ person }) => equalBytes(person.id, id));
  const named = newReaders.flatMap((id) => find(id) ?? []);
  if (named.length < newReaders.length) throw errorFor('recipient-not-allowed');
  const self = isCarer ? undefined : find(sender);
  // If the sender is not in charge of the patient, continue and let the ledger refuse with the precise
  // reason.
  if (self === undefined || self.hasKeys || equalBytes(sender, contents.patient))
    return all.filter((one) => one.hasKeys || one === self || named.includes(one));
  // A doctor with keys from an earlier assignment can only hand them back to the patient.
  const handedBack = named.filter(
    ({ person, hasKeys }) => !hasKeys && equalBytes(person.id, contents.patient),
  );
  if (handedBack.length === 0) throw errorFor('not-a-reader');
  return handedBack;
}

/** Seals an X-Wing box, padded to one of a few sizes. A device without writer kits gets none. */
function boxFor(
  connection: Connection,
  sealing: Sealing,
  { id, role, keys: { seal } }: Person,
): Uint8Array | undefined {
  const { patient, seeds, devices } = sealing.contents;
  const isDevice = role === 'device';
  // A sign-out may have zeroed the secrets during this call. Zeros must never be published as somebody's
  // keys.
  const { generation } = sealing;
  if (seeds.some(({ seed }) => isWiped(seed)) || (generation && isWiped(generation.secret)))
    throw new ClientError('no-keys');
  if (generation && !isDevice) return sealKeyBox(connection.backend, generation, { id, seal });
  const kits = isDevice ? kitsFor(connection, sealing, id) : [];
  if (isDevice && kits.length === 0) return undefined;
  const contents = { patient, seeds: isDevice ? [] : seeds, kits, devices: isDevice ? [] : devices };
  return sealBox(connection.backend, {
    sender: { id: connection.keys.id, secretKey: connection.keys.sign.secretKey },
    recipientSeal: seal,
    context: keyringEntryContext(connection.chainId, patient, id),
    plaintext: encodePaddedContents(contents),
  });
}

/** The newest generation's writer kits for the categories and months in the device's plan. */
function kitsFor(
  { backend }: Connection,
  { contents: { seeds, devices }, kitSerial, derive }: Sealing,
  device: Uint8Array,
): WriterKit[] {
  const plan = devices.find((known) => equalBytes(known.device, device));
  return (plan?.categories ?? []).flatMap((category) => {
    const newest = newestSeed(seeds, category);
    if (!newest || !plan) return [];
    return plan.months.map((period) => writerKit(backend, derive(newest, period), device, kitSerial));
  });
}

const PADDED_SIZE_MIN = 8 * 1024;
const SIZE_STEP = 32 * 1024;
/** In CBOR a string of 23 characters takes 24 bytes, and one of 24 characters takes 26. */
const FILLER_TEXT_BYTES = 24;

/**
 * Like `encodeKeyringContents`, but padded to one of a few sizes, because the exact size would reveal how
 * often access was withdrawn. The padding is a plan for a nonexistent device, which every release that reads
 * this format accepts.
 */
function encodePaddedContents(contents: KeyringContents): Uint8Array {
  const filledWith = (categories: string[]): Uint8Array =>
    encodeKeyringContents({
      ...contents,
      devices: [...contents.devices, { device: PADDING_DEVICE_ID, categories, months: [] }],
    });
  const least = filledWith([]).length;
  const size = sizeFor(least);
  const missing = size - least;
  const isRoom = size <= KEYRING_CONTENTS_BYTES_MAX && contents.devices.length < KEYRING_DEVICES_MAX;
  return isRoom ? filledWith(fillerTexts(missing)) : encodeKeyringContents(contents);
}

/** The next power of two, and above `SIZE_STEP` the next multiple of that. */
function sizeFor(length: number): number {
  if (length > SIZE_STEP) return Math.ceil(length / SIZE_STEP) * SIZE_STEP;
  return Math.max(PADDED_SIZE_MIN, 2 ** Math.ceil(Math.log2(length)));
}

/** Filler strings that lengthen an empty CBOR array by exactly this many bytes. */
function fillerTexts(bytes: number): string[] {
  // An array's head grows by one byte from 24 items on, and by two from 256 on.
  const headOf = (count: number): number => (count < 24 ? 0 : count < 256 ? 1 : 2);
  let count = Math.ceil(bytes / FILLER_TEXT_BYTES);
  if (count * FILLER_TEXT_BYTES + headOf(count) < bytes) count += 1;
  const left = bytes - headOf(count);
  const each = Math.floor(left / Math.max(1, count));
  return Array.from({ length: count }, (_, i) => ' '.repeat(each - 1 + (i < left - each * count ? 1 : 0)));
}
