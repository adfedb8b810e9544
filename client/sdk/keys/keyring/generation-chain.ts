/**
 * Opens a patient's generations from the newest to the oldest, through valid back links or else through the
 * reader's boxes.
 */
import {
  equalBytes,
  fitsCommitment,
  openBackLink,
  secretOfScope,
  type Generation,
  type OpenGeneration,
  type Scope,
} from '#crypto';
import type { GenerationEntry } from '#consensus/ledger';
import { isWiped } from './seeds.ts';

export type LedgerGeneration = Generation & GenerationEntry;
export type HeldGeneration = OpenGeneration & GenerationEntry;

export interface GenerationChain {
  /** The generations that this reader can open, oldest first. */
  readonly held: readonly HeldGeneration[];
  /**
   * The held generations that cannot be reached in both scopes through a later generation's back links,
   * newest first. In an unbroken chain this is only the newest generation.
   */
  readonly unlinked: readonly HeldGeneration[];
}

/**
 * @param generations oldest first
 * @param known secrets that were opened before, by serial; they are checked again
 * @param openOwnBox called only for a generation that neither `known` nor a link opens
 */
export async function openGenerationChain(
  generations: readonly LedgerGeneration[],
  scope: Scope,
  known: ReadonlyMap<number, Uint8Array>,
  openOwnBox: (generation: LedgerGeneration) => Promise<Uint8Array | undefined>,
): Promise<GenerationChain> {
  const claims = new Map<number, { secret: Uint8Array; summary: Uint8Array }[]>();
  const held: HeldGeneration[] = [];
  const unlinked: HeldGeneration[] = [];
  for (const generation of generations.toReversed()) {
    // An all-zero secret would be indistinguishable from one that was wiped at sign-out.
    const fits = (secret: Uint8Array | undefined): secret is Uint8Array =>
      secret !== undefined && !isWiped(secret) && fitsCommitment(generation, scope, secret);
    const links = (claims.get(generation.serial) ?? []).filter(({ secret }) => fits(secret));
    const secret =
      [known.get(generation.serial), links[0]?.secret].find(fits) ?? (await openOwnBox(generation));
    if (!fits(secret)) continue;
    const opened = { ...generation, scope, secret };
    held.push(opened);
    if (!links.some(({ summary }) => equalBytes(summary, secretOfScope(opened, 'summary'))))
      unlinked.push(opened);
    for (const link of generation.backLinks)
      claims.set(link.serial, [
        ...(claims.get(link.serial) ?? []),
        { secret: openBackLink(opened, link, scope), summary: openBackLink(opened, link, 'summary') },
      ]);
  }
  return { held: held.toReversed(), unlinked };
}

/** Whether the newest held generation leads, in every scope, to all the keys that this reader has. */
export function isValidChain({ unlinked: [newest, ...others] }: GenerationChain): boolean {
  return (
    newest !== undefined &&
    others.length === 0 &&
    fitsCommitment(newest, 'summary', secretOfScope(newest, 'summary'))
  );
}
