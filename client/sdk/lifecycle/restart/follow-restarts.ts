/**
 * Keeps a client usable across a restart by agreement. Any cache may hold keys, counters or logs of abandoned blocks, so
 * none is repaired: the client's core is replaced as a whole, and the old one refuses all further work.
 *
 * A core is one connection with all that is built on it. The application holds the lasting client, which passes each
 * call to the current core.
 */
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { ClientCore, PhrClient } from '../phr-client.ts';

/** Returns a client whose methods, even when detached, always call the core of the current term. */
export function followRestarts(createCore: (previous?: Connection) => ClientCore): PhrClient {
  let core = createCore();
  const current = (): ClientCore => {
    if (core.connection.state.isOutlived) core = createCore(core.connection);
    return core;
  };

  /** The call that detects a restart is retried, unless part of it may have been committed. */
  const call = (run: (client: PhrClient) => unknown): unknown => {
    const { client, connection } = current();
    const sentBefore = connection.submission.sentCount;
    const result = run(client);
    if (!(result instanceof Promise)) return result;
    return result.catch((error: unknown) => {
      const isRestart = error instanceof ClientError && error.code === 'network-restarted';
      if (!isRestart || connection.submission.sentCount > sentBefore) throw error;
      return run(current().client);
    });
  };

  const forward = (partOf: (client: PhrClient) => object): object => {
    const facade = {};
    for (const [name, { value }] of propertiesOf(partOf(core.client))) {
      const read = (client: PhrClient): never => Reflect.get(partOf(client), name) as never;
      const method = (...args: unknown[]): unknown =>
        call((client) => Reflect.apply(read(client), partOf(client), args));
      if (typeof value === 'function') Reflect.set(facade, name, method);
      else if (isPart(name, value)) Reflect.set(facade, name, forward(read));
      else Object.defineProperty(facade, name, { ...ACCESSOR, get: () => read(current().client) });
    }
    return facade;
  };
  return forward((client) => client) as PhrClient;
}

const ACCESSOR = { enumerable: true, configurable: true };

/** Whether a property of a client is a group of methods, such as `records`, rather than data. */
const isPart = (name: string, value: unknown): boolean =>
  value instanceof Object && !(value instanceof Uint8Array) && name !== 'backend' && name !== 'genesis';

/** Own and inherited properties. Getters are not run. */
function propertiesOf(part: object | null): Map<string, { readonly value?: unknown }> {
  if (part === null || part === Object.prototype) return new Map();
  const own = Object.entries(Object.getOwnPropertyDescriptors(part)).filter(
    ([name]) => name !== 'constructor',
  );
  return new Map([...propertiesOf(Reflect.getPrototypeOf(part)), ...own]);
}
