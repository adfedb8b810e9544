import type { MailLanguage, MailPreferences, MailTopic } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';

/** What the institution tells the person by e-mail. */
export const mailCalls = {
  'mail.find': async ({ signedIn, signal }: WorkerContext, _input: void): Promise<MailPreferences> =>
    signedIn().client.mail.find({ signal }),

  /** Gives whether it counts at once; else a code was mailed. */
  'mail.choose': async (
    { signedIn, signal }: WorkerContext,
    input: { address: string; topics: readonly MailTopic[]; language: MailLanguage },
  ): Promise<boolean> => signedIn().client.mail.choose(input, { signal }),

  'mail.confirm': async ({ signedIn, signal }: WorkerContext, { code }: { code: string }): Promise<boolean> =>
    signedIn().client.mail.confirm(code, { signal }),

  'mail.stop': async ({ signedIn, signal }: WorkerContext, _input: void): Promise<true> => {
    await signedIn().client.mail.stop({ signal });
    return true;
  },
};
