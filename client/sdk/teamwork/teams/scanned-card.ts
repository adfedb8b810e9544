/** A patient's card that a desk or a ward has scanned. */
import { decodeCard, deriveCardKeys, DOMAIN, signTagged, type CardKeys } from '#crypto';
import { cardConsentBytes, isSameId, STATE, type PatientCare } from '#consensus/ledger';
import { errorFor } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export interface ScannedCard {
  readonly patient: Uint8Array;
  readonly keys: CardKeys;
  readonly care: PatientCare;
}

/** @throws ClientError `input-invalid` (`card`, `card of another network`); `no-access` (`card blocked`, `record closed`) */
export async function scanCard(
  { backend, chainId, state }: Connection,
  text: string,
  options: CallOptions,
): Promise<ScannedCard> {
  const read = decodeCard(chainId, text);
  if (typeof read === 'string')
    throw errorFor(read === 'unreadable' ? 'card-unreadable' : 'card-of-another-network');
  const keys = deriveCardKeys(backend, read.root);
  const care = await state.entry(STATE.care, read.patient, options);
  if (care === undefined || !isSameId(care.card, keys.id))
    throw errorFor(care?.closure ? 'record-closed' : 'card-blocked');
  return { patient: read.patient, keys, care };
}

/** Adds the card's consent to a transaction body. Without a card, the body has no consent. */
export function withConsent<Body extends object>(
  { backend, chainId, keys }: Connection,
  card: ScannedCard | undefined,
  kind: 'care.open' | 'card.consent',
  body: Body,
): Body & { consent: Uint8Array | null } {
  if (card === undefined) return { ...body, consent: null };
  const message = cardConsentBytes({ chainId, sender: keys.id, kind, body }, card.care.consentCount);
  return { ...body, consent: signTagged(backend, DOMAIN.cardConsent, message, card.keys.sign.secretKey) };
}
