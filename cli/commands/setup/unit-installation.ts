/** The commands with which root installs the units that `phr setup` wrote. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { shellWord } from '../../terminal/text.ts';
import { UNITS_DIRECTORY } from './systemd-units.ts';

/** Replaces installed units with those in `folder`, keeps the old ones, and restarts their services. */
export function renewalCommand(folder: string, names: readonly string[], directory: string): string {
  const files = names.map((name) => shellWord(join(folder, name))).join(' ');
  return `install -b -m 644 ${files} ${shellWord(directory)} && systemctl daemon-reload && systemctl restart ${names.join(' ')}`;
}

/**
 * The operator's step if the units are already installed. The step of a first installation would not do, because
 * `systemctl enable --now` leaves a running service in its old sandbox.
 */
export function renewalStep(
  folder: string,
  names: readonly string[],
  directory = UNITS_DIRECTORY,
): string | undefined {
  if (!names.every((name) => existsSync(join(directory, name)))) return undefined;
  return `To renew the installed units, run as root: "${renewalCommand(folder, names, directory)}".`;
}
