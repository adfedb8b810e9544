/** The reason for a refusal or a suspension. Such an account can fetch no block, so the node sends it as it refuses a session. */
import { fromBase64Url, fromHex } from '#crypto';
import { ClientError } from '#node/api';
import { openNote, parseText } from '../../keys/sealed-note.ts';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { Session } from '../../network/transport/session.ts';

/** An administrator's id and signing key. Both are the node's word, as the account's state is. */
const SENDER = /([\da-f]{64})([\da-f]{64})/g;
const SENDERS_MAX = 128;

/** See `People.decisionReason`. */
export async function readDecisionReason(
  connection: Connection,
  options: CallOptions,
): Promise<string | undefined> {
  const refusal = await new Session(connection).signIn({ ...options, withReason: true }).then(
    () => undefined,
    (error: unknown) => {
      if (error instanceof ClientError && error.api?.code === 'forbidden') return error.api.facts;
      throw error;
    },
  );
  const { box, senders } = refusal ?? {};
  if (typeof box !== 'string' || typeof senders !== 'string') return undefined;
  for (const [, id = '', key = ''] of [...senders.matchAll(SENDER)].slice(0, SENDERS_MAX)) {
    const from = { id: fromHex(id), signKeys: [fromHex(key)] };
    const note = openNote(connection, { from, box: fromBase64Url(box) }, parseText);
    if (note.kind === 'opened') return note.value;
  }
  return undefined;
}
