import type { Block } from '#consensus';
import type { StateDiffSync } from '../sync/state-diff-sync.ts';
import { startTimeSlice } from '../runtime/clock.ts';
import type { ConsensusApplication } from '../consensus/ports.ts';
import type { LedgerApplication } from './ledger-application.ts';

/**
 * Adapts the ledger for the driver, so that validating a certified block yields to the event loop. During
 * catch-up, many blocks arrive in a row with signatures that are all new, and a full block takes seconds to
 * verify.
 */
export function withTimeSlicedValidation(
  application: LedgerApplication,
  ahead?: Pick<StateDiffSync, 'prefetchDiff'>,
): ConsensusApplication {
  /** Blocks that were already validated or were built here. */
  const known = new WeakSet<Block>();
  const remember = (block: Block): Block => {
    known.add(block);
    return block;
  };
  return {
    head: () => application.head(),
    validatorsAt: (height) => application.validatorsAt(height),
    knowsRules: () => application.knowsRules(),
    hasWork: () => application.hasWork(),
    agreedRestart: () => application.agreedRestart(),
    restartTermAfter: (block) => application.restartTermAfter(block),
    build: (args) => remember(application.build(args)),
    validate: async (block, isCertified) => {
      const isNew = isCertified === true && !known.has(block);
      if (isNew && (await ahead?.prefetchDiff(block)) !== true) await checkSignatures(application, block);
      remember(block);
      return application.validate(block, isCertified);
    },
    commit: (block, certificate, bytes) => application.commit(block, certificate, bytes),
    blockAt: (height) => application.blockAt(height),
  };
}

/**
 * Verifies signatures in time slices. Valid ones are cached, so executing the block does not verify them
 * again.
 */
async function checkSignatures(application: LedgerApplication, { transactions }: Block): Promise<void> {
  // A single transaction cannot be split into slices.
  if (transactions.length < 2) return;
  let isOver = startTimeSlice();
  for (const wire of transactions) {
    application.check(application.decode(wire));
    if (!isOver()) continue;
    await new Promise((resolve) => void setImmediate(resolve));
    isOver = startTimeSlice();
  }
}
