/** `phr setup --archive`: turns the options file of `phr archive collect` into an hourly timer. */
import { existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UsageError, type CommandContext } from '../../command.ts';
import { isWithin } from '../../files/disks.ts';
import { readOptionsFile } from '../../options-file.ts';
import { Options } from '../../options.ts';
import { shellWord } from '../../terminal/text.ts';
import { collectCommand } from '../archive/collect.ts';
import { isInNodeFolder, isNodeUser } from './isolation.ts';
import { currentProgram, writeServiceFiles } from './service-files.ts';
import { ARCHIVE_UNIT, archiveUnits, UNITS_DIRECTORY } from './systemd-units.ts';

/** @returns the operator's next steps */
export function setUpArchive({ options, io }: CommandContext): string[] {
  const optionsFile = options.requiredPath('archive');
  const directory = dirname(optionsFile);
  const user = options.text('user') ?? ARCHIVE_UNIT;
  const given = new Options(readOptionsFile(optionsFile, collectCommand), directory);
  if (user === 'root' || isNodeUser(user))
    throw new UsageError(`the archive needs a user of its own, such as ${ARCHIVE_UNIT}`);
  given.requiredId('team');
  given.requiredText('node');
  const folder = given.requiredPath('out');
  if (isWithin(folder, directory)) throw new UsageError('"out" needs a folder that holds nothing else');
  const secrets = ['keystore', 'vault', 'passphrase-file', 'recovery-code-file'].flatMap(
    (name) => given.path(name) ?? [],
  );
  if (!('recovery-code-file' in given.values || ('passphrase-file' in given.values && secrets.length > 1)))
    throw new UsageError('a service cannot ask for a passphrase: give it "keystore" and "passphrase-file"');
  const files = [given.requiredPath('genesis'), ...secrets];
  for (const path of [directory, folder, ...files]) {
    if (isInNodeFolder(path))
      throw new UsageError(`${path} is in a node's folder, but the archive's user must have its own files`);
    if (path !== folder && !existsSync(path)) throw new UsageError(`${path} does not exist`);
  }
  for (const path of [directory, ...secrets.filter((one) => !isWithin(directory, one))])
    if ((statSync(path).mode & 0o077) !== 0)
      throw new UsageError(`other users can open ${path}: run "chmod go= ${shellWord(path)}"`);

  const units = archiveUnits({
    user,
    program: currentProgram(),
    optionsFile,
    folder,
    stateDirectory: join(directory, 'state'),
    directories: [directory, folder],
    files,
    hasPrivilegedPort: false,
  });
  writeServiceFiles(io, directory, units);
  const paths = Object.keys(units).map((name) => shellWord(join(directory, name)));
  return [
    `Make sure that the user ${user} exists and owns ${directory}.`,
    `With the encrypted disk mounted, run as root: "install -d -m 700 -o ${user} ${shellWord(folder)}".`,
    `As root, run "install -m 644 ${paths.join(' ')} ${UNITS_DIRECTORY}/", then "systemctl daemon-reload" and "systemctl enable --now ${ARCHIVE_UNIT}.timer".`,
    `Add ${folder} to an encrypted backup. The node deletes each copy once it is there.`,
    `Watch ${ARCHIVE_UNIT}.service: it fails when a version is missing.`,
  ];
}
