import { Literal, Notice } from '../../design/index.ts';
import type { ShareRow } from '../../worker/sharing/share-calls.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { personNameText } from '../common/name-text.ts';

/** Names the people whose share stopped working when their keys changed, and who have not been given a new one. */
export function ShareAgainNotice({ shares }: { shares: readonly (ShareRow & { patient?: string })[] }) {
  const lost = shares.filter(
    ({ state, delegate, patient, createdMs }) =>
      state === 'keys-changed' &&
      !shares.some(
        (other) =>
          other.state !== 'keys-changed' &&
          other.delegate === delegate &&
          other.patient === patient &&
          other.createdMs > createdMs,
      ),
  );
  if (lost.length === 0) return null;
  const names = new Set(lost.map(({ delegate, delegateName }) => personNameText(delegateName, delegate)));
  return (
    <Notice tone="wait" title={t('sharing.again')}>
      <p>
        <Literal>{listText([...names])}</Literal>
      </p>
      <p>{t('sharing.again.text')}</p>
    </Notice>
  );
}
