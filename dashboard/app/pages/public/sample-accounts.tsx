import { useEffect, useState } from 'preact/hooks';
import { SAMPLE_ACCOUNTS_PATH, type SampleAccount } from '#node/api/sample-accounts.ts';
import { Button, Literal } from '../../design/index.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { currentQuery } from '../../router/location.ts';
import { networkStatus } from '../../state/network.ts';

interface SampleAccountsProps {
  /** Offers only this account, as the lock screen does. */
  only: string | undefined;
  isBusy: boolean;
  onChoose: (account: SampleAccount) => void;
}

/** The account that a visitor chose on another institution's page. */
export const linkedAccountName = (): string | null => new URLSearchParams(currentQuery.value).get('sample');

/** A button for each person whom the sample clinic offers. Every other network has none. */
export function SampleAccounts({ only, isBusy, onChoose }: SampleAccountsProps) {
  const node = networkStatus.value;
  const [accounts, setAccounts] = useState<readonly SampleAccount[]>([]);
  const isHere = ({ institution, role }: SampleAccount): boolean =>
    institution === node?.name ||
    (role === 'doctor' &&
      node?.standsInFor?.some(({ name, isActive }) => isActive && name === institution) === true);
  useEffect(() => {
    if (node?.devnet !== true) return;
    fetch(SAMPLE_ACCOUNTS_PATH)
      .then((response) => response.json() as Promise<SampleAccount[]>)
      .then(setAccounts, () => undefined);
  }, [node?.devnet]);
  const offered = accounts.filter(({ name }) => name === (only ?? name));
  const linked = offered.find((one) => isHere(one) && one.name === linkedAccountName());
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
          <Literal>{one.person}</Literal>{' '}
          <span class="soft small">{listText([t(`shell.role.${one.role}`), one.institution])}</span>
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
