/**
 * Blocks with one sealed part for each scope (SCHEME 11): a supplement, which carries what a generation's secret cannot
 * derive, and a chart's checkpoint.
 */
import type { Backend } from '../backend/backend.ts';
import { concatBytes, equalBytes, uint32 } from '../bytes.ts';
import { DOMAIN, type DomainTag } from '../domain-tags.ts';
import { openPadded, sealPadded, type PaddedBoxKey } from '../padded-box.ts';
import { secretOfScope, type OpenGeneration, type Scope } from './generation.ts';
import { OWNER_MARK_BYTES, ownerMark } from './owner-mark.ts';

const STEP_BYTES = 4096;
const LENGTH_BYTES = 4;

const keyOf = (tag: DomainTag, generation: OpenGeneration, scope: Scope): PaddedBoxKey => ({
  tag,
  secret: secretOfScope(generation, scope),
  context: [generation.commitments[scope]],
});

/** Seals each part under the secret of its scope, padded to a multiple of 4 KiB. */
export const sealSupplement = (
  backend: Backend,
  generation: OpenGeneration,
  parts: Record<Scope, Uint8Array>,
): Uint8Array =>
  concatBytes(
    ownerMark(generation.patient),
    sealParts(backend, DOMAIN.generationSupplement, generation, parts),
  );

/** The part of one scope; undefined if it does not open. Throws as `secretOfScope`. */
export const openSupplement = (
  generation: OpenGeneration,
  marked: Uint8Array,
  scope: Scope,
): Uint8Array | undefined =>
  equalBytes(marked.subarray(0, OWNER_MARK_BYTES), ownerMark(generation.patient))
    ? openPart(DOMAIN.generationSupplement, generation, marked.subarray(OWNER_MARK_BYTES), scope)
    : undefined;

/** As `sealSupplement`, but without the owner's mark, for which nodes would keep a replaced checkpoint. */
export const sealCheckpoint = (
  backend: Backend,
  generation: OpenGeneration,
  parts: Record<Scope, Uint8Array>,
): Uint8Array => sealParts(backend, DOMAIN.generationCheckpoint, generation, parts);

/** As `openSupplement`, for a checkpoint. */
export const openCheckpoint = (
  generation: OpenGeneration,
  block: Uint8Array,
  scope: Scope,
): Uint8Array | undefined => openPart(DOMAIN.generationCheckpoint, generation, block, scope);

function sealParts(
  backend: Backend,
  tag: DomainTag,
  generation: OpenGeneration,
  parts: Record<Scope, Uint8Array>,
): Uint8Array {
  const seal = (scope: Scope): Uint8Array =>
    sealPadded(backend, keyOf(tag, generation, scope), parts[scope], STEP_BYTES);
  const summary = seal('summary');
  return concatBytes(uint32(summary.length), summary, seal('full'));
}

function openPart(
  tag: DomainTag,
  generation: OpenGeneration,
  block: Uint8Array,
  scope: Scope,
): Uint8Array | undefined {
  if (block.length < LENGTH_BYTES) return undefined;
  const split = LENGTH_BYTES + new DataView(block.buffer, block.byteOffset).getUint32(0);
  return openPadded(
    keyOf(tag, generation, scope),
    scope === 'full' ? block.subarray(split) : block.subarray(LENGTH_BYTES, split),
  );
}
