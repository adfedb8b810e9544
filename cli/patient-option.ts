/** Lets `--patient` take the practice's own number in every command that signs in. */
import { equalBytes, toHex } from '#crypto';
import { UsageError, type Command, type CommandContext } from './command.ts';
import { openPersonClient, reuseSignIn } from './connect.ts';
import type { Options } from './options.ts';

/** Numbers that differ only in case or outer spaces are the same. */
export const numberKey = (number: string): string => number.trim().toUpperCase();

/**
 * Returns the options with the account number of the one patient who has that number in the user's teams. A patient who
 * is registered elsewhere is left out, because the number on the list is then another institution's.
 * @throws UsageError
 */
export async function withAccountNumber(command: Command, context: CommandContext): Promise<Options> {
  const given = context.options.text('patient');
  const has = (name: string): boolean =>
    Object.keys(command.options ?? {}).some((flags) => flags.startsWith(`--${name} `));
  if (given === undefined || /^[0-9a-f]{64}$/.test(given) || !has('patient') || !has('keystore'))
    return context.options;
  const number = numberKey(given);
  if (number === '' || context.options.text('node') === undefined)
    throw new UsageError(
      "--patient takes 64 hexadecimal digits, or your practice's number together with the sign-in options",
    );
  const options = { signal: context.io.signal };
  const client = await openPersonClient(context);
  const teams = await client.teams.mine(options);
  if (teams.length === 0)
    throw new UsageError(
      '--patient takes an account number of 64 hexadecimal digits, as you are in no care team',
    );
  const found = new Map<string, string>();
  let unnamed = 0;
  for (const { id, home } of teams) {
    const { entries, missing } = await client.roster.list(id, options);
    unnamed += missing.length;
    for (const { patient, family, given, birthDate } of entries.filter(
      (one) => numberKey(one.number) === number,
    )) {
      const person = await client.people.find(patient, options);
      if (person && equalBytes(person.home, home))
        found.set(toHex(patient), `${family}, ${given}  ${birthDate}`);
    }
  }
  const [only, ...others] = found;
  if (only === undefined || others.length > 0) {
    const hint = unnamed > 0 && only === undefined ? ', though some names are missing from the lists' : '';
    throw new UsageError(
      `--patient: ${only ? 'several' : 'none'} of your institution's patients in your teams ${only ? 'have' : 'has'} this number${hint}; "phr team patients" lists their account numbers`,
    );
  }
  // A name belongs on a terminal, and not in a script's log.
  if (context.io.columns !== undefined) context.io.err(`Patient: ${only[1]}\n`);
  return reuseSignIn(context.options.with({ patient: only[0] }), client);
}
