/** The receipts of this reader's own accesses. */

/** A receipt file, see `verifyReceipt` and `verifyEmergencyReceipt`. */
export interface ReceiptView {
  name: string;
  bytes: Uint8Array;
  /** The names of the institutions whose signed and proven answers it holds. */
  institutions: string[];
}

/** A share's page asks for all receipts again after each opening. */
const known = new WeakMap<Uint8Array, string[]>();

/**
 * Only for a file that this client has made. The client writes a receipt's facts from the answers that it has verified,
 * and verifying them again would double the cost of reading.
 */
export function ownReceiptView(name: string, bytes: Uint8Array): ReceiptView {
  const institutions = known.get(bytes) ?? statedInstitutions(bytes);
  known.set(bytes, institutions);
  return { name, bytes, institutions };
}

function statedInstitutions(file: Uint8Array): string[] {
  const { facts } = JSON.parse(new TextDecoder().decode(file)) as {
    facts: { proxies: string[] } | { institutions: string[] };
  };
  return ('proxies' in facts ? facts.proxies : facts.institutions).toSorted();
}
