/** Keeps keys and plaintext away from the node's user, who must only ever hold ciphertext. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { NODE_UNIT, UNITS_DIRECTORY } from './systemd-units.ts';
import { parseUnit } from './unit-file.ts';

export const isInNodeFolder = (path: string): boolean =>
  existsSync(join(path, 'node.key')) || (dirname(path) !== path && isInNodeFolder(dirname(path)));

/** Whether this is the default user of a node, or the user of the one that is installed here. */
export function isNodeUser(user = currentUser()): boolean {
  const installed = join(UNITS_DIRECTORY, NODE_UNIT);
  const isReadable = existsSync(installed) && (statSync(installed).mode & 0o004) !== 0;
  return (
    user === 'phr' || (isReadable && user === parseUnit(NODE_UNIT, readFileSync(installed, 'utf8')).user)
  );
}

function currentUser(): string {
  try {
    return userInfo().username;
  } catch {
    // A container's user may have no name.
    return '';
  }
}
