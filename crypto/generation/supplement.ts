/**
 * Blocks with one sealed part for each scope (SCHEME 11). They are used for supplements, which carry keys
 * that cannot be derived from a generation's secret, and for chart checkpoints.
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

/** Opens the part for one scope, or returns undefined if that fails. Throws as `secretOfScope`. */
export const openSupplement = (
  generation: OpenGeneration,
  marked: Uint8Array,
  scope: Scope,
): Uint8Array | undefined =>
  equalBytes(marked.subarray(0, OWNER_MARK_BYTES), ownerMark(generation.patient))
    ? openPart(DOMAIN.generationSupplement, generation, marked.subarray(OWNER_MARK_BYTES), scope)
    : undefined;

/**
 * Like `sealSupplement`, but without the owner mark, which would make nodes keep a checkpoint after it is
 * replaced.
 */
export const sealCheckpoint = (
  backend: Backend,
  generation: OpenGeneration,
  parts: Record<Scope, Uint8Array>,
): Uint8Array => sealParts(backend, DOMAIN.generationCheckpoint, generation, parts);

/** Like `openSupplement`, for a checkpoint. */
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
