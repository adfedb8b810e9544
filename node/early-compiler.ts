import { setFlagsFromString } from 'node:v8';
import type { NodeServices } from '#node/services';

/** Of one process. Before that it may be a trial or a repair, for which the compiler would take a quarter of the processor in vain. */
export const BUSY_TRANSACTIONS = 1_000;

/** Node tells of a flag that it does not know on the terminal, and goes on; tests/unit/runtime/early-compiler.test.ts fails then. */
export const EARLY_COMPILER_FLAGS = [
  '--invocation-count-for-maglev=30',
  '--invocation-count-for-turbofan=100',
  '--minimum-invocations-after-ic-update=30',
  '--max-inlined-bytecode-size-cumulative=300',
  '--no-turbo-loop-peeling',
  '--no-turboshaft-loop-unrolling',
] as const;

/**
 * Most of a node's code runs once a block, and V8 would go on compiling it for tens of thousands of blocks, on the cores that
 * make them. So once the node has work, V8 is told to begin much earlier and to make smaller code, which is done sooner.
 */
export function compileEarlyOnceBusy(
  services: Pick<NodeServices, 'onEvent'>,
  setFlag: (flag: string) => void = setFlagsFromString,
): void {
  let transactions = 0;
  const unsubscribe = services.onEvent((event) => {
    if (event.kind !== 'block' || (transactions += event.block.transactions) < BUSY_TRANSACTIONS) return;
    unsubscribe();
    for (const flag of EARLY_COMPILER_FLAGS) setFlag(flag);
  });
}
