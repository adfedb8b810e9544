import { ClientError } from '#client/sdk';

/**
 * Waits for a dynamic import.
 * @throws ClientError `unreachable` if the script cannot be fetched
 */
export const fetchedScript = <Module>(loading: Promise<Module>): Promise<Module> =>
  loading.catch(() => {
    throw new ClientError('unreachable');
  });

/**
 * Makes a handler whose script is fetched on first use, which keeps it out of the first page load. Use it
 * only for calls that cannot work offline anyway.
 */
export function lazyCall<Module, Input extends unknown[], Output>(
  load: () => Promise<Module>,
  pick: (module: Module) => (...input: Input) => Output | Promise<Output>,
): (...input: Input) => Promise<Output> {
  return async (...input) => pick(await fetchedScript(load()))(...input);
}
