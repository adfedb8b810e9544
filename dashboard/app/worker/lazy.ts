import type { WorkerContext } from './context.ts';

/** A call whose handler is loaded when it is first asked for; it takes and gives what the handler does. */
export const lazy =
  <Output, Input = void>(load: () => Promise<(context: WorkerContext, input: Input) => Promise<Output>>) =>
  async (context: WorkerContext, input: Input): Promise<Output> =>
    (await load())(context, input);
