import { t } from '../i18n/translate.ts';
import { Notice } from './notice.tsx';

interface Proof {
  height: number;
  signers: number;
  total: number;
  gap?: 'keys-missing' | 'share-outdated' | 'partial';
}

/** Warns that records may be missing from what the page shows; nothing when none can be. */
export function GapNotice({ proof }: { proof: Proof | null }) {
  if (proof?.gap === undefined) return null;
  return (
    <Notice tone="busy" title={t('design.gap')}>
      <p>{t(`design.gap.${proof.gap}`)}</p>
    </Notice>
  );
}

/** Says that an answer is whole and who vouches for it. It says nothing of one with a gap, see `GapNotice`. */
export function ProofStatus({ gap, ...proof }: Proof) {
  if (gap !== undefined) return null;
  return (
    <>
      <details class="proof-line">
        <summary>
          <span class="tick" aria-hidden="true" />
          {t('design.proof')}
        </summary>
        {t('design.proof.details', proof)}
      </details>
      <p class="print-only">{t('design.proof.details', proof)}</p>
    </>
  );
}

/** How far a change has come, without pretending more. */
export function CommitStatus({
  isSaved,
  height,
  stored,
  total,
}: {
  isSaved?: boolean;
  height?: number | undefined;
  /** Null: it was there before, and nobody has counted now. */
  stored?: number | null | undefined;
  total?: number;
}) {
  return (
    <ol class="commit-line">
      {isSaved === false ? null : <li class="is-done">{t('design.commit.saved')}</li>}
      <li class={height === undefined ? undefined : 'is-done'}>
        {t(height === undefined ? 'design.commit.waiting' : 'design.commit.agreed')}
      </li>
      {stored == null || total === undefined ? null : (
        <li class="is-done">{t('design.commit.stored', { stored, total })}</li>
      )}
    </ol>
  );
}

/** That something was agreed, and `what`; nothing as long as it was not. Said aloud when it comes. */
export function CommitNotice({ height, what }: { height: number | undefined; what?: string }) {
  return (
    <div role="status">
      {height === undefined ? null : (
        <Notice tone="good" {...(what === undefined ? {} : { title: what })}>
          <CommitStatus isSaved={false} height={height} />
        </Notice>
      )}
    </div>
  );
}
