import type { Phrase } from '#client/clinical';
import { Literal } from '../../../design/index.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';

/** What qualifies a vital sign, such as the oxygen that a saturation was measured on. */
export function ValueDetails({ of: details }: { of: Phrase | undefined }) {
  return details === undefined ? null : (
    <span class="small">
      {' '}
      <Literal>({formatPhrase(details)})</Literal>
    </span>
  );
}
