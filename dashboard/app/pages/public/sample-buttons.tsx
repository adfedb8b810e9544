import './sample-buttons.css';
import { useEffect } from 'preact/hooks';
import type { SampleAccount } from '#node/api/sample-accounts.ts';
import { Button, Literal } from '../../design/index.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { networkStatus } from '../../state/network.ts';

export interface SampleButtonsProps {
  accounts: readonly SampleAccount[];
  /** The account that signs in at once, because the visitor chose it on another institution's page. */
  linkedName: string | null;
  /** Offers only this account, as the lock screen does. */
  only: string | undefined;
  isBusy: boolean;
  onChoose: (account: SampleAccount) => void;
}

/** The sample clinic's people, each with a line on what to try. */
export function SampleButtons({ accounts, linkedName, only, isBusy, onChoose }: SampleButtonsProps) {
  const node = networkStatus.value;
  const isHere = ({ institution, role }: SampleAccount): boolean =>
    institution === node?.name ||
    (role === 'doctor' &&
      node?.standsInFor?.some(({ name, isActive }) => isActive && name === institution) === true);
  const offered = accounts.filter(({ name }) => name === (only ?? name));
  const linked = offered.find((one) => isHere(one) && one.name === linkedName);
  useEffect(() => linked && onChoose(linked), [linked]);
  return offered.length === 0 ? null : (
    <fieldset class="field sample-accounts">
      <legend>{t('public.sample')}</legend>
      {offered.map((one) => (
        <Button
          key={one.name}
          kind="secondary"
          isBusy={isBusy}
          onClick={() => (isHere(one) ? onChoose(one) : location.assign(addressOf(one)))}
        >
          <span>
            <Literal>{one.person}</Literal>{' '}
            <span class="soft small">{listText([t(`shell.role.${one.role}`), one.institution])}</span>
            {only === undefined ? (
              <span class="sample-suggestion"> {t(`public.sample.${one.suggestion}`)}</span>
            ) : null}
          </span>
        </Button>
      ))}
    </fieldset>
  );
}

/** A visitor who is at 127.0.0.1 may have a browser that cannot find `*.localhost`. */
function addressOf({ url, name }: SampleAccount): URL {
  const address = new URL(`/?sample=${name}`, url);
  if (!location.hostname.endsWith('.localhost')) address.hostname = location.hostname;
  return address;
}
