/** The address at which a development network's node lists its sample accounts. A real node has no such page. */
export const SAMPLE_ACCOUNTS_PATH = '/sample-accounts.json';

/** An invented person whom the sign-in form offers. Her passphrase comes from the devnet's public seed. */
export interface SampleAccount {
  /** The account name. */
  readonly name: string;
  readonly passphrase: string;
  /** The display name. */
  readonly person: string;
  readonly role: 'patient' | 'doctor' | 'researcher';
  /** The suggestion on her button. */
  readonly suggestion: 'storage' | 'accesses' | 'network' | 'study';
  /** The name of her institution, and the address of its pages. */
  readonly institution: string;
  readonly url: string;
}
