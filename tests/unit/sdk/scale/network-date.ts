import type { FakeNetwork } from '../support/fake-network.ts';

/** Makes `Date` follow a network's clock until it is disposed of. The pages' handlers read the date themselves. */
export function useNetworkDate(network: FakeNetwork): Disposable {
  const RealDate = Date;
  globalThis.Date = new Proxy(RealDate, {
    construct: (target, given) => Reflect.construct(target, given.length === 0 ? [network.timeMs] : given),
    get: (target, name) => (name === 'now' ? () => network.timeMs : Reflect.get(target, name)),
  });
  return { [Symbol.dispose]: () => void (globalThis.Date = RealDate) };
}
