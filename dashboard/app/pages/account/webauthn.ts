import { useState } from 'preact/hooks';
import { useAction } from '../../state/use-action.ts';
import type { CallError } from '../../worker/rpc/call-error.ts';

/** The outcome of a passkey prompt. `prf` is 32 bytes, to be passed to the worker and then wiped. */
export type PasskeyOutcome =
  | { kind: 'done'; prf: Uint8Array<ArrayBuffer> }
  /** The user or the device declined; browsers do not say which. */
  | { kind: 'cancelled' }
  /** The browser or authenticator has no PRF extension, so it cannot supply a key. */
  | { kind: 'unsupported' };

const PASSKEY_TIMEOUT_MS = 120_000;

/** COSE: Ed25519, ECDSA with P-256, RSA. */
const ALGORITHMS = [-8, -7, -257];

interface PasskeyPrompt {
  /** Prompts the device and passes its output to `use`. The bytes are wiped when `use` has finished. */
  ask: (use: (prf: Uint8Array) => Promise<void>) => Promise<void>;
  trouble: 'cancelled' | 'unsupported' | undefined;
  forget: () => void;
  error: CallError | undefined;
}

const randomChallenge = (): Uint8Array<ArrayBuffer> => crypto.getRandomValues(new Uint8Array(32));

/** Passkeys are bound to a host name, so browsers do not offer them on a bare IP address. */
export const supportsPasskeys = (): boolean =>
  'PublicKeyCredential' in window && isSecureContext && !/^[\d.]+$|:/.test(location.hostname);

/**
 * Creates a passkey on this device and gets its PRF output. The node never sees the passkey or verifies a
 * challenge; the PRF output is the key that opens the account.
 */
export async function createPasskey(salt: Uint8Array, name: string): Promise<PasskeyOutcome> {
  const made = await runWebAuthnCeremony(() =>
    navigator.credentials.create({
      publicKey: {
        challenge: randomChallenge(),
        rp: { name: 'PHR Mesh' },
        user: { id: randomChallenge(), name, displayName: name },
        pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: 'public-key', alg })),
        authenticatorSelection: { residentKey: 'required', userVerification: 'required' },
        timeout: PASSKEY_TIMEOUT_MS,
        extensions: { prf: { eval: { first: Uint8Array.from(salt) } } },
      },
    }),
  );
  if (made === undefined) return { kind: 'cancelled' };
  const { prf } = made.getClientExtensionResults();
  if (prf?.enabled === false) return { kind: 'unsupported' };
  const first = prf?.results?.first;
  if (first !== undefined) return { kind: 'done', prf: copyAndWipe(first) };
  // Many authenticators return the PRF output only on authentication, not on creation.
  return requestPasskey(salt, made.rawId);
}

/** Prompts for a passkey in order to sign in or to reauthenticate. */
export function usePasskey(): PasskeyPrompt {
  const [trouble, setTrouble] = useState<PasskeyPrompt['trouble']>();
  const salt = useAction('account.nodePasskeySalt');
  const ask: PasskeyPrompt['ask'] = async (use) => {
    const saltBytes = await salt.run(undefined);
    if (saltBytes === undefined) return;
    const outcome = await requestPasskey(saltBytes);
    setTrouble(outcome.kind === 'done' ? undefined : outcome.kind);
    if (outcome.kind !== 'done') return;
    await use(outcome.prf).finally(() => outcome.prf.fill(0));
  };
  return { ask, trouble, forget: () => setTrouble(undefined), error: salt.error };
}

/** Prompts for a specific passkey, or any passkey of this node, and gets its PRF output. */
async function requestPasskey(salt: Uint8Array, id?: ArrayBuffer): Promise<PasskeyOutcome> {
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

async function runWebAuthnCeremony(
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

/** Copies the bytes and overwrites the original. Some password managers return a plain array instead of a buffer. */
function copyAndWipe(source: BufferSource | number[]): Uint8Array<ArrayBuffer> {
  const bytes = ArrayBuffer.isView(source)
    ? new Uint8Array(source.buffer, source.byteOffset, source.byteLength)
    : source;
  const view = bytes instanceof ArrayBuffer ? new Uint8Array(bytes) : bytes;
  const copy = Uint8Array.from(view);
  view.fill(0);
  return copy;
}
