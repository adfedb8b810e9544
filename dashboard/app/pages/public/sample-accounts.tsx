import { useEffect, useState } from 'preact/hooks';
import { SAMPLE_ACCOUNTS_PATH, type SampleAccount } from '#node/api/sample-accounts.ts';
import { withDeferredTexts } from '../../i18n/translate.ts';
import { currentQuery } from '../../router/location.ts';
import { networkStatus } from '../../state/network.ts';
import type * as Buttons from './sample-buttons.tsx';

/** The account that a visitor chose on another institution's page. */
export const linkedAccountName = (): string | null => new URLSearchParams(currentQuery.value).get('sample');

/** A button for each person whom the sample clinic offers. Every other network has none, and does not load their code. */
export function SampleAccounts(props: Omit<Buttons.SampleButtonsProps, 'accounts' | 'linkedName'>) {
  const isDevnet = networkStatus.value?.devnet === true;
  const [loaded, setLoaded] = useState<typeof Buttons & { accounts: SampleAccount[] }>();
  useEffect(() => {
    const load = async (): Promise<void> => {
      const accounts = (await (await fetch(SAMPLE_ACCOUNTS_PATH)).json()) as SampleAccount[];
      if (accounts.length > 0)
        setLoaded({ ...(await withDeferredTexts(import('./sample-buttons.tsx'))), accounts });
    };
    if (isDevnet) load().catch(() => undefined);
  }, [isDevnet]);
  return loaded ? (
    <loaded.SampleButtons {...props} accounts={loaded.accounts} linkedName={linkedAccountName()} />
  ) : null;
}
