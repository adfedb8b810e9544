import type { ComponentChildren } from 'preact';
import { categoryName } from '../i18n/clinical-names.ts';
import { partialDateText } from '../i18n/format.ts';
import { t } from '../i18n/translate.ts';
import { Notice } from './notice.tsx';

interface Proof {
  height: number;
  signers: number;
  total: number;
  gap?:
    | 'keys-missing'
    | 'share-outdated'
    | 'withheld'
    | 'duplicate'
    | 'partial'
    | 'unavailable'
    | 'unreadable';
  unavailable?: { category: string; month: string; count: number }[];
  unreadable?: string[];
}

/**
 * Warns that records may be missing from the page. Renders nothing if the result is complete. `keyHelp` is
 * shown if keys are missing.
 */
export function GapNotice({ proof, keyHelp }: { proof: Proof | null; keyHelp?: ComponentChildren }) {
  if (proof?.gap === undefined) return null;
  return (
    <Notice tone="busy" title={t('design.gap')}>
      {proof.gap === 'unavailable' || proof.gap === 'unreadable' ? null : (
        <p>{t(`design.gap.${proof.gap}`)}</p>
      )}
      {proof.unreadable ? <p>{t('design.gap.unreadable', { count: proof.unreadable.length })}</p> : null}
      {proof.gap === 'keys-missing' ? keyHelp : null}
      {proof.unavailable === undefined ? null : (
        <>
          <p>{t('design.gap.unavailable')}</p>
          <ul>
            {proof.unavailable.map(({ category, month, count }) => (
              <li key={category + month}>
                {[
                  categoryName(category),
                  ...(month === 'all' ? [] : [partialDateText(month)]),
                  t('design.gap.count', { count }),
                ].join(' · ')}
              </li>
            ))}
          </ul>
        </>
      )}
    </Notice>
  );
}

/** Like `GapNotice`, for a part of a page that states its other gaps elsewhere. */
export const LeftOutNotice = ({ proof }: { proof: Proof }) =>
  (proof.unavailable ?? proof.unreadable) ? <GapNotice proof={proof} /> : null;

/**
 * Keeps the proof of a complete result one click away. An incomplete result gets a
 * `GapNotice` instead. `children` are further details, which a result without a proof can have too.
 */
export function ProofStatus({
  label,
  children,
  ...proof
}: Partial<Proof> & { label?: string; children?: ComponentChildren }) {
  const { gap, height, signers = 0, total = 0 } = proof;
  if (gap !== undefined || height === undefined)
    return children ? (
      <details class="disclosure no-print">
        <summary>{label ?? t('design.technical')}</summary>
        {children}
      </details>
    ) : null;
  const text = t('design.proof.details', { height, signers, total });
  return (
    <>
      <details class="proof-line">
        <summary>{label ?? t('design.proof')}</summary>
        {children}
        <p>{text}</p>
      </details>
      <p class="print-only">{text}</p>
    </>
  );
}

/** Confirms that `what` was committed; renders nothing until then. Screen readers announce it. */
export function CommitNotice({ height, what }: { height: number | undefined; what?: string }) {
  return (
    <div role="status">
      {height === undefined ? null : <Notice tone="good" title={what ?? t('design.commit.agreed')} />}
    </div>
  );
}
