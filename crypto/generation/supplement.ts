/** A supplement carries what a generation's secret cannot derive, in one sealed part for each scope (SCHEME 11). */
import type { Backend } from '../backend/backend.ts';
import { concatBytes, equalBytes, uint32 } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import { openPadded, sealPadded, type PaddedBoxKey } from '../padded-box.ts';
import { secretOfScope, type OpenGeneration, type Scope } from './generation.ts';
import { OWNER_MARK_BYTES, ownerMark } from './owner-mark.ts';

const STEP_BYTES = 4096;
const LENGTH_BYTES = 4;

const keyOf = (generation: OpenGeneration, scope: Scope): PaddedBoxKey => ({
  tag: DOMAIN.generationSupplement,
  secret: secretOfScope(generation, scope),
  context: [generation.commitments[scope]],
});

/** Seals each part under the secret of its scope, padded to a multiple of 4 KiB. */
export function sealSupplement(
  backend: Backend,
  generation: OpenGeneration,
  parts: Record<Scope, Uint8Array>,
): Uint8Array {
  const seal = (scope: Scope): Uint8Array =>
    sealPadded(backend, keyOf(generation, scope), parts[scope], STEP_BYTES);
  const summary = seal('summary');
  return concatBytes(ownerMark(generation.patient), uint32(summary.length), summary, seal('full'));
}

/** The part of one scope; undefined if it does not open. Throws as `secretOfScope`. */
export function openSupplement(
  generation: OpenGeneration,
  marked: Uint8Array,
  scope: Scope,
): Uint8Array | undefined {
  if (!equalBytes(marked.subarray(0, OWNER_MARK_BYTES), ownerMark(generation.patient))) return undefined;
  const block = marked.subarray(OWNER_MARK_BYTES);
  if (block.length < LENGTH_BYTES) return undefined;
  const split = LENGTH_BYTES + new DataView(block.buffer, block.byteOffset).getUint32(0);
  return openPadded(
    keyOf(generation, scope),
    scope === 'full' ? block.subarray(split) : block.subarray(LENGTH_BYTES, split),
  );
}
