/**
 * Tells a clinician's locked page whether there are updates. The token is encrypted with the node's own key,
 * so the node stores no state.
 */
import { DAY_MS, MINUTE_MS } from '#base';
import { concatBytes, CryptoError, equalBytes, toBase64Url, utf8 } from '#crypto';
import type { Clock, NodeServices } from '#node/services';
import { accountOf, decodeBase64Field, replyJson, type RouteHandlers } from './handler-types.ts';

/** The token's lifetime. A session lasts up to 12 hours, and its page may then stay locked overnight. */
export const UPDATES_TOKEN_LIFETIME_MS = DAY_MS;
/** The tolerance for clock skew, since block timestamps come from other members' clocks. */
const CLOCK_SKEW_MS = MINUTE_MS;
const CONTEXT = utf8('updates token');
/** A token's plaintext is the account's id and signing key, followed by the time of issue in decimal. */
const [ID_END, KEY_END] = [32, 64];

interface UpdateHandlerDeps {
  services: Pick<NodeServices, 'selfSealer' | 'account' | 'careUpdates'>;
  clock: Pick<Clock, 'now'>;
}

export function updateHandlers({ services, clock }: UpdateHandlerDeps) {
  const openToken = (token: string): Uint8Array | undefined => {
    const box = decodeBase64Field(token, 'token');
    try {
      return services.selfSealer.open(CONTEXT, box, 'current');
    } catch (error) {
      if (error instanceof CryptoError) return undefined;
      throw error;
    }
  };
  return {
    'GET /updates/token': ({ actor }) => {
      const { id, signPublicKey } = accountOf(actor);
      const plaintext = concatBytes(id, signPublicKey, utf8(String(clock.now())));
      return replyJson({ token: toBase64Url(services.selfSealer.seal(CONTEXT, plaintext)) });
    },
    'POST /updates': ({ body: { token, sinceMs } }) => {
      const plaintext = openToken(token);
      if (plaintext === undefined) return replyJson({ updates: null });
      const account = services.account(plaintext.subarray(0, ID_END));
      const issuedMs = Number(new TextDecoder().decode(plaintext.subarray(KEY_END)));
      const isValid =
        account?.state === 'active' &&
        equalBytes(account.signPublicKey, plaintext.subarray(ID_END, KEY_END)) &&
        clock.now() < issuedMs + UPDATES_TOKEN_LIFETIME_MS;
      const fromMs = Math.max(sinceMs, issuedMs - CLOCK_SKEW_MS);
      return replyJson({ updates: (isValid ? services.careUpdates(account.id, fromMs) : undefined) ?? null });
    },
  } satisfies Partial<RouteHandlers>;
}
