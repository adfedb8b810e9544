import { fieldErrorIf, TextField, type FieldError } from '../../design/index.ts';
import { networkStatus } from '../../state/network.ts';
import { t } from '../../i18n/translate.ts';
import { passphraseProblem } from './passphrase-quality.ts';

/** A new passphrase and the account name that it goes with. */
export interface NewAccountValues {
  name: string;
  passphrase: string;
  again: string;
}

/**
 * The account name, passphrase and confirmation. The field names differ from those of the lock screen, which
 * may overlay them.
 */
export function PassphraseFields(props: {
  values: NewAccountValues;
  set: (part: Partial<NewAccountValues>) => void;
  nameHint?: string;
}) {
  const { values, set, nameHint } = props;
  return (
    <>
      <TextField
        name="new-account-name"
        label={t('public.sign-in.name')}
        {...(nameHint === undefined ? {} : { hint: nameHint })}
        value={values.name}
        onInput={(name) => set({ name })}
        autocomplete="username"
        lengthMax={64}
      />
      <TextField
        name="new-passphrase"
        label={t('public.sign-in.passphrase')}
        hint={t('public.passphrase.hint')}
        type="password"
        value={values.passphrase}
        onInput={(passphrase) => set({ passphrase })}
        autocomplete="new-password"
        lengthMax={256}
      />
      <TextField
        name="again"
        label={t('public.passphrase.again')}
        type="password"
        value={values.again}
        onInput={(again) => set({ again })}
        autocomplete="new-password"
        lengthMax={256}
      />
    </>
  );
}

/** The errors in these fields; empty if the account can be created. Loads the list of common passwords. */
export async function newAccountProblems({
  name,
  passphrase,
  again,
}: NewAccountValues): Promise<FieldError[]> {
  const missing = fieldErrorIf(name.trim() === '', 'new-account-name', t('public.sign-in.name.missing'));
  const institutionNames = [networkStatus.value?.name ?? ''];
  const problem =
    passphraseProblem(passphrase, name, institutionNames) ??
    (await knownProblem(passphrase, [name, ...institutionNames]));
  if (problem !== undefined)
    return [...missing, { field: 'new-passphrase', text: t(`public.passphrase.${problem}`) }];
  return passphrase === again
    ? missing
    : [...missing, { field: 'again', text: t('public.passphrase.differ') }];
}

/** Returns `unchecked` if the list fails to load, since an unchecked passphrase is not accepted. */
async function knownProblem(
  passphrase: string,
  context: readonly string[],
): Promise<'common' | 'unchecked' | undefined> {
  try {
    const { isKnownPassphrase } = await import('./passphrase-blocklist.ts');
    return isKnownPassphrase(passphrase, context) ? 'common' : undefined;
  } catch {
    return 'unchecked';
  }
}
