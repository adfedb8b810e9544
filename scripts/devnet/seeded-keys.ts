import { derivePersonKeys, DOMAIN, hash, toHex, utf8, type Backend, type PersonKeys } from '#crypto';

/**
 * Keys for a development network. DEV ONLY: they are derived from a public seed. A node without `devnet:
 * true` refuses them.
 */
export function seededNodeRoot(seed: string, node: string): Uint8Array {
  return hash(DOMAIN.devnet, utf8('node'), utf8(seed), utf8(node));
}

export function seededPersonRoot(seed: string, person: string): Uint8Array {
  return hash(DOMAIN.devnet, utf8('person'), utf8(seed), utf8(person));
}

export function seededPersonKeys(backend: Backend, seed: string, person: string): PersonKeys {
  return derivePersonKeys(backend, seededPersonRoot(seed, person));
}

/** The passphrase of a seeded person. DEV ONLY: it is printed in the terminal. */
export function seededPassphrase(seed: string, person: string): string {
  const text = toHex(hash(DOMAIN.devnet, utf8('passphrase'), utf8(seed), utf8(person)));
  return `${person}-${text.slice(0, 4)}-${text.slice(4, 8)}-${text.slice(8, 12)}`;
}
