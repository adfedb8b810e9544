/**
 * The V8 flags for a node or a gateway. Without them, on a large machine, the heap grows to four times its live
 * size and the young generation takes another 128 MB. They can be set safely only when a process starts.
 */
export const HEAP_FLAGS = ['--max-semi-space-size=16', '--heap-growing-percent=50'] as const;

/** Whether these arguments of `phr` run a node or a gateway. */
export const needsHeapFlags = ([command, ...rest]: readonly string[]): boolean =>
  command === 'start' || (command === 'gateway' && (rest.includes('run') || rest.includes('serve')));
