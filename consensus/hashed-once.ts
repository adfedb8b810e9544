/** A hash of what nobody changes, or several, computed once for the very object: a block is judged, voted for and committed. */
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
