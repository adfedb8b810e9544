/** What an upload hands over for its writer's archive. `teamwork/archives/send-copies.ts` does the rest, on demand. */
import { sleep } from '#base';
import { toBase64Url, utf8, type CID } from '#crypto';
import { PERIOD_ALL } from '#client/clinical';
import { COPY_MEDIA_TYPE } from '#node/api';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { OWNER_RECORD } from '../patient/owner-resource.ts';
import { searchCompartmentsFor, searchSeedsFor } from '../search/search-compartments.ts';
import { contentNonceOf } from './content-nonce.ts';
import type { QueuedRecord } from './seal-and-upload.ts';

/** How long an anchor waits for its copies. They are still sent afterwards. */
const COPY_WAIT_MS_MAX = 2_000;

/** A sealed record with the secret that opens it, and no other. */
export interface SealedForCopy {
  readonly id: Uint8Array;
  readonly header: CID;
  readonly sequence: number;
  readonly secret: Uint8Array;
  readonly record: QueuedRecord;
}

export interface CopyJob {
  readonly patient: Uint8Array;
  /** The patient as a share names her. */
  readonly identity?: { readonly name: string; readonly born: string } | undefined;
  /** The node's `CopyOffer`, in base64url. */
  readonly offer: string;
  readonly askedAtHeight: number;
  readonly records: readonly SealedForCopy[];
}

export type CopySender = (job: CopyJob, options: CallOptions) => Promise<void>;

/** The media type that asks for an offer. With the nonce, the offer includes the sealed record of the patient's name. */
export function copyMediaType(keyrings: Keyrings, patient: Uint8Array): string {
  const { category, name } = OWNER_RECORD;
  const seeds = searchSeedsFor(keyrings.remembered(patient), [category], keyrings.kitSerial(patient));
  const [first] = searchCompartmentsFor(seeds.slice(-1), [PERIOD_ALL]);
  return first ? `${COPY_MEDIA_TYPE};n=${toBase64Url(contentNonceOf(first, utf8(name)))}` : COPY_MEDIA_TYPE;
}

/**
 * Gives the copies a head start, so that no erasure overtakes them. It never fails: the entry is saved in any case, and
 * the archive's comparison reports the gap.
 */
export async function waitBriefly(sending: Promise<void>): Promise<void> {
  const sent = new AbortController();
  await Promise.race([sending, sleep(COPY_WAIT_MS_MAX, sent.signal)]).catch(() => undefined);
  sent.abort();
}
