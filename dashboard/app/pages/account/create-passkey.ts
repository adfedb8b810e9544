import {
  copyAndWipe,
  PASSKEY_TIMEOUT_MS,
  randomChallenge,
  requestPasskey,
  runWebAuthnCeremony,
  type PasskeyOutcome,
} from './webauthn.ts';

/** COSE: Ed25519, ECDSA with P-256, RSA. */
const ALGORITHMS = [-8, -7, -257];

/**
 * Makes a passkey on this device and takes its PRF. The node never sees the passkey: no challenge of it is verified,
 * the key that the PRF gives is what opens the account.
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
  // Many authenticators give the PRF only when the passkey is used.
  return requestPasskey(salt, made.rawId);
}
