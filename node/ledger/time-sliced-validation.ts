import type { Block } from '#consensus';
import type { StateDiffSync } from '../sync/state-diff-sync.ts';
import { startTimeSlice } from '../runtime/clock.ts';
import type { ConsensusApplication } from '../consensus/ports.ts';
import type { LedgerApplication } from './ledger-application.ts';

/**
 * The ledger as the driver sees it, which lets everything else have its turn while a certified block is judged. A block that a
 * node catches up with is one of many in a row, and each signature in it is checked now: a full one has seconds of them.
 */
export function withTimeSlicedValidation(
  application: LedgerApplication,
  ahead?: Pick<StateDiffSync, 'prefetchDiff'>,
): ConsensusApplication {
  /** Judged before, or made here. */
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

/** What is found good is remembered, and not checked again when the block is executed. */
async function checkSignatures(application: LedgerApplication, { transactions }: Block): Promise<void> {
  // One alone is executed in one go anyway.
  if (transactions.length < 2) return;
  let isOver = startTimeSlice();
  for (const wire of transactions) {
    application.check(application.decode(wire));
    if (!isOver()) continue;
    await new Promise((resolve) => void setImmediate(resolve));
    isOver = startTimeSlice();
  }
}
