import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';

/** Says who holds the key of the share that was just given. With a threshold of one, each part is a whole key. */
export function KeyParts() {
  const state = useCall('share.getKeyParts', undefined);
  if (state.kind !== 'ready') return null;
  return <p>{t(state.value.threshold === 1 ? 'sharing.key.whole' : 'sharing.key.parts', state.value)}</p>;
}
