/**
 * Decides what a subcommand does with an option that only its siblings have. It refuses one that would have limited,
 * redirected or prevented its act, such as `--dry-run` or `--from`. It only warns about the others, so that scripts
 * go on. An option that is not listed here is refused, so a new one is safe without an entry.
 */

/** The options for signing in, which scripts pass to every subcommand alike. */
const SIGN_IN =
  'config node genesis members account keystore vault recovery-code-file passphrase-file offline-dir url token-file';

/** The subcommands that only list or check, and so have no act to limit. */
const READ_ONLY: ReadonlySet<string> = new Set([
  'phr archive list',
  'phr audit compare',
  'phr audit verify',
  'phr backup verify',
  'phr codes check',
  'phr emergency list',
  'phr emergency unusual',
  'phr gateway list',
  'phr hl7 list',
  'phr hl7 show',
  'phr member list',
  'phr move list',
  'phr outbox list',
  'phr share entries',
  'phr share late',
  'phr share list',
  'phr share view',
  'phr study list',
  'phr team list',
]);

/** The options that a subcommand, or every subcommand of a command, may ignore. */
const HARMLESS: Readonly<Record<string, string>> = {
  'phr audit': 'out patient format',
  'phr backup': 'keep interval new once since scratch confirm yes anyway own-accounts',
  'phr emergency': 'patient emergency reason text out verdict',
  'phr gateway':
    'code answer data port mqtt mqtt-password-file segment-seconds quiet-minutes local-codes public-url host tls-cert tls-key metrics-host give-up wearables hz seed',
  'phr gateway admit': 'patient enrolment name',
  'phr gateway enrol': 'patient name',
  'phr gateway invite': 'enrolment name',
  'phr gateway simulate': 'options backup metrics-port',
  'phr gateway source': 'options backup metrics-port',
  'phr gateway withdraw': 'backup metrics-port',
  'phr hl7': 'number patient overrule hl7-alert-url',
  'phr member':
    'peers dir out application institution anyway rules lost request announce administrator replace proposal',
  'phr member apply': 'fingerprint from-height',
  'phr member new-key': 'fingerprint from-height',
  'phr member object': 'fingerprint from-height',
  'phr move': 'home patient family given birth-date yes',
  'phr outbox': 'patience',
  'phr pull':
    'state group type full client-id key scope token-url allow-origin to to-client-id to-token-file hours',
  'phr share': 'full-text yes',
  'phr study': 'terms out format key patience',
  'phr team': 'job team fill shares limits devices confirm despite',
};

/**
 * @param command the full invocation, such as `phr team add`
 * @param option the long name of a sibling's option, without the dashes
 */
export function mayIgnore(command: string, option: string): boolean {
  const parent = command.replace(/ \S+$/, '');
  return (
    READ_ONLY.has(command) ||
    [SIGN_IN, HARMLESS[parent], HARMLESS[command]].some((names) => names?.split(' ').includes(option))
  );
}
