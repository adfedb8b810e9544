/**
 * Memoizes a hash function by object identity, for immutable values. A block's hashes are needed again each time that
 * it is validated, voted on and committed.
 */
export function hashedOnce<T extends object, Hashes = Uint8Array>(
  hashOf: (value: T) => Hashes,
): (value: T) => Hashes {
  const known = new WeakMap<T, Hashes>();
  return (value) => {
    let hash = known.get(value);
    if (hash === undefined) known.set(value, (hash = hashOf(value)));
    return hash;
  };
}
