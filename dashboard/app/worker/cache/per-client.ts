import type { PhrClient } from '#client/sdk';

/** Gives each client a map of its own, which therefore lasts for one sign-in. */
export function mapPerClient<Value, Key = string>(): (client: PhrClient) => Map<Key, Value> {
  const maps = new WeakMap<PhrClient, Map<Key, Value>>();
  return (client) => {
    const map = maps.get(client) ?? new Map<Key, Value>();
    maps.set(client, map);
    return map;
  };
}
