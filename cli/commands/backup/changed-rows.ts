/** Finds the changes to the rows that a node cannot derive from its chain. */
import { compareBytes, concatBytes, equalBytes } from '#crypto';
import { HISTORY_NAMESPACES, LOCAL_NAMESPACES } from '#node/ledger/local-rows.ts';
import { ERASED } from '#node/retention/block-references.ts';
import { ERASURE_STAMPS, STAMPED_PREFIX_BYTES_MAX } from '#node/retention/erasure-stamps.ts';
import { isBoxListed, mergeThreadRows } from '#node/services/consult-store.ts';
import { openLedgerReader, type LedgerStore, type PrivateRow } from '#storage';

const NONE = new Uint8Array(0);
const ROOT_STAMP = Uint8Array.of(0);
const ROWS_AT_ONCE = 256;

type Rows = Pick<LedgerStore, 'get' | 'range'>;

export interface RowSource {
  readonly ledger: Rows;
  readonly directory: string;
  /** Compares every erased block, which also finds those that an earlier release did not stamp. */
  readonly ignoresStamps: boolean;
}

/** The writes that bring `copy` up to date. A stamp follows the rows that it covers, so any prefix is safe to apply. */
export function* changedLocalRows(
  { ledger, directory, ignoresStamps }: RowSource,
  copy: Rows,
): Generator<PrivateRow> {
  yield* changedHistoryRows(ledger, copy);
  for (const namespace of LOCAL_NAMESPACES)
    if (namespace !== ERASED && !HISTORY_NAMESPACES.includes(namespace))
      yield* changedRows(ledger, copy, namespace);
  const [stamp, copied] = [ledger, copy].map((rows) => rows.get(ERASURE_STAMPS, ROOT_STAMP));
  if (stamp === undefined) return yield* changedRows(ledger, copy, ERASED);
  if (!ignoresStamps && copied && equalBytes(stamp, copied)) return;
  // An ordinary reader can see a stamp before the row that it covers.
  using pinned = openLedgerReader(directory, { isPinned: true });
  if (ignoresStamps || !copied) yield* changedRows(pinned, copy, ERASED);
  yield* changedErasures(pinned, copy, 0, NONE);
}

/** The writes that add the node's history to that of `copy`. Apply each one before taking the next. */
export function* changedHistoryRows(ledger: Rows, copy: Rows): Generator<PrivateRow> {
  const absentBoxes: PrivateRow[] = [];
  for (const namespace of HISTORY_NAMESPACES)
    for (const row of changedRows(ledger, copy, namespace)) {
      const [, key, value] = row;
      if (value !== null) {
        const thread = namespace === 'advice-threads' && copy.get(namespace, key);
        yield thread ? [namespace, key, mergeThreadRows(thread, value)] : row;
      } else if (namespace === 'advice-boxes') absentBoxes.push(row);
    }
  // Erasure finds a box only through its thread.
  yield* absentBoxes.filter(([, key]) => !isBoxListed(copy, key));
}

/** Descends into the differing stamps of one length that begin with `prefix`. */
function* changedErasures(
  source: Rows,
  copy: Rows,
  length: number,
  prefix: Uint8Array,
): Generator<PrivateRow> {
  if (length > STAMPED_PREFIX_BYTES_MAX) return yield* changedRows(source, copy, ERASED, prefix);
  for (const stamp of changedRows(source, copy, ERASURE_STAMPS, concatBytes(Uint8Array.of(length), prefix))) {
    yield* changedErasures(source, copy, length + 1, stamp[1].subarray(1));
    yield stamp;
  }
}

/** The writes that make a namespace of `copy` equal to that of `source`. */
function* changedRows(
  source: Rows,
  copy: Rows,
  namespace: string,
  prefix: Uint8Array = NONE,
): Generator<PrivateRow> {
  const copied = rowsOf(copy, namespace, prefix);
  let old = copied.next();
  for (const [key, value] of rowsOf(source, namespace, prefix)) {
    for (; !old.done && compareBytes(old.value[0], key) < 0; old = copied.next())
      yield [namespace, old.value[0], null];
    const before = !old.done && equalBytes(old.value[0], key) ? old.value[1] : undefined;
    if (before !== undefined) old = copied.next();
    if (before === undefined || !equalBytes(before, value)) yield [namespace, key, value];
  }
  for (; !old.done; old = copied.next()) yield [namespace, old.value[0], null];
}

export function* rowsOf(
  rows: Rows,
  namespace: string,
  prefix: Uint8Array = NONE,
): Generator<[key: Uint8Array, value: Uint8Array]> {
  for (let from: Uint8Array | undefined = prefix; from !== undefined;) {
    const page = rows.range(namespace, prefix, ROWS_AT_ONCE, from);
    yield* page;
    const last = page.at(-1)?.[0];
    from = last && concatBytes(last, Uint8Array.of(0));
  }
}
