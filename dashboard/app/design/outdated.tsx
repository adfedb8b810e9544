import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { t } from '../i18n/translate.ts';
import type { CallProgress, Outdated } from '../state/repeated-call.ts';
import { Tag } from './notice.tsx';

/** Whether the result that a part of the page shows is out of date. */
export const OutdatedResult = createContext<Outdated | undefined>(undefined);

export const outdatedOf = (state: CallProgress<unknown>): Outdated | undefined =>
  state.kind === 'ready' ? state.outdated : undefined;

/**
 * The label on the edge of a box whose content is out of date. It takes no space and dims nothing. It is text, because
 * some screen readers skip everything in a box with `aria-busy`.
 */
export function OutdatedMark(props: { outdated?: Outdated | undefined }) {
  const { outdated } = { outdated: useContext(OutdatedResult), ...props };
  return outdated === undefined ? null : (
    <span class="outdated-mark">
      <Tag tone={outdated === 'failed' ? 'halt' : 'busy'}>{t(`design.outdated.${outdated}`)}</Tag>
    </span>
  );
}
