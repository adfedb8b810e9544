/** Fills a patient's audit log as readers of her chart do, without a client. */
import type { PersonKeys } from '#crypto';
import { readNonce, signTransaction } from '#consensus/ledger';
import type { FakeNetwork } from '../support/fake-network.ts';

const LINES_A_BLOCK = 100;
/** The records that each line of an opening names when none are joined: the search, the name, the key information, the values and the view. */
const OPENING = [0, 1, 9, 24, 0];
export const LINES_AN_OPENING = OPENING.length;

/** Commits `count` lines by `reader`, five for each opening. They name some of `records`. */
export function addAuditLines(
  network: FakeNetwork,
  { id: sender, sign }: Pick<PersonKeys, 'id' | 'sign'>,
  { patient, records = [] }: { readonly patient: Uint8Array; readonly records?: readonly Uint8Array[] },
  count: number,
): void {
  const { backend, chainId } = network;
  for (let done = 0; done < count; done += LINES_A_BLOCK) {
    const firstNonce = readNonce((key) => network.state.get(key), sender);
    const envelope = { version: 1, chainId, sender, expiresAtHeight: network.height + 1 } as const;
    const transactions = Array.from({ length: Math.min(LINES_A_BLOCK, count - done) }, (_, i) => {
      const place = i % LINES_AN_OPENING;
      const action = place === 0 ? 'search' : 'open';
      const body = { patient, records: records.slice(0, OPENING[place]), action } as const;
      const transaction = { ...envelope, nonce: firstNonce + i, kind: 'access.report', body } as const;
      return signTransaction(backend, transaction, sign.secretKey);
    });
    const refused = network.commit(transactions);
    if (refused) throw new Error(refused.code);
  }
}
