/** Polyfills for features that the sources use and older browsers lack. */

export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T, index: number) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  let index = 0;
  for (const item of items) {
    const key = keyOf(item, index++);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

export function groupIntoObject<T>(
  items: Iterable<T>,
  keyOf: (item: T, index: number) => PropertyKey,
): object {
  return Object.setPrototypeOf(Object.fromEntries(groupBy(items, keyOf)), null) as object;
}

export function withResolvers<T>(): Partial<PromiseWithResolvers<T>> {
  const parts: Partial<PromiseWithResolvers<T>> = {};
  parts.promise = new Promise<T>((resolve, reject) => Object.assign(parts, { resolve, reject }));
  return parts;
}
