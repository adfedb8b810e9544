/** What asking for a passkey led to. `prf`: 32 bytes, to be handed to the worker and wiped. */
export type PasskeyOutcome =
  | { kind: 'done'; prf: Uint8Array<ArrayBuffer> }
  /** The person or the device said no; which, a browser does not tell. */
  | { kind: 'cancelled' }
  /** This browser or this authenticator has no PRF: it can not give a key. */
  | { kind: 'unsupported' };

export const PASSKEY_TIMEOUT_MS = 120_000;
export const randomChallenge = (): Uint8Array<ArrayBuffer> => crypto.getRandomValues(new Uint8Array(32));

/** A passkey belongs to a name: browsers make none for a page that is reached by a bare address. */
export const supportsPasskeys = (): boolean =>
  'PublicKeyCredential' in window && isSecureContext && !/^[\d.]+$|:/.test(location.hostname);

/** Asks for any passkey of this node, or for one certain, and takes its PRF. */
export async function requestPasskey(salt: Uint8Array, id?: ArrayBuffer): Promise<PasskeyOutcome> {
  const got = await runWebAuthnCeremony(() =>
    navigator.credentials.get({
      publicKey: {
        challenge: randomChallenge(),
        userVerification: 'required',
        timeout: PASSKEY_TIMEOUT_MS,
        allowCredentials: id === undefined ? [] : [{ type: 'public-key', id }],
        extensions: { prf: { eval: { first: Uint8Array.from(salt) } } },
      },
    }),
  );
  if (got === undefined) return { kind: 'cancelled' };
  const first = got.getClientExtensionResults().prf?.results?.first;
  return first === undefined ? { kind: 'unsupported' } : { kind: 'done', prf: copyAndWipe(first) };
}

export async function runWebAuthnCeremony(
  run: () => Promise<Credential | null>,
): Promise<PublicKeyCredential | undefined> {
  try {
    const credential = await run();
    return credential instanceof PublicKeyCredential ? credential : undefined;
  } catch (error) {
    if (error instanceof DOMException) return undefined;
    throw error;
  }
}

/** A copy, and the browser's own bytes overwritten. */
export function copyAndWipe(source: BufferSource): Uint8Array<ArrayBuffer> {
  const view =
    source instanceof ArrayBuffer
      ? new Uint8Array(source)
      : new Uint8Array(source.buffer, source.byteOffset, source.byteLength);
  const copy = Uint8Array.from(view);
  view.fill(0);
  return copy;
}
