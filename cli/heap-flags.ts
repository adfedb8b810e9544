/**
 * V8's flags for a node. Without them, on a large machine, the heap reaches four times its live size and new objects get
 * another 128 MB. They are safe to set only when a process starts.
 */
export const HEAP_FLAGS = ['--max-semi-space-size=16', '--heap-growing-percent=50'] as const;
