import type { CallOptions, PhrClient } from '#client/sdk';
import { callOptions, type WorkerContext } from './context.ts';

/** Makes a call of what needs nothing but the client of who is signed in; its types are those of `work`. */
export const withClient =
  <O, I = void>(work: (client: PhrClient, options: CallOptions, input: I) => Promise<O>) =>
  async (context: WorkerContext, input: I): Promise<O> =>
    await work(context.signedIn().client, callOptions(context), input);
