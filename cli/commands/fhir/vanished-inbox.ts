/** Notices that an HL7 inbox has vanished. The server would otherwise make an empty one, and its held results would be forgotten. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { replaceFileNow } from '#storage';
import { jsonLine, type CliIo } from '../../command.ts';
import { hasData } from '../../servers/layout.ts';

interface InboxWatch {
  noteOpened(): void;
  /** It lasts until an operator deletes the file that it names. */
  readonly warning: () => string | undefined;
}

/** Call before the inbox is opened. @param noteDirectory a directory of the server's that is not the inbox's */
export function watchInbox(directory: string, noteDirectory: string | undefined, io: CliIo): InboxWatch {
  if (noteDirectory === undefined) return { noteOpened: () => undefined, warning: () => undefined };
  const name = `hl7-inbox-${createHash('sha256').update(resolve(directory)).digest('hex').slice(0, 16)}`;
  const [opened, vanished] = [join(noteDirectory, `${name}.opened`), join(noteDirectory, `${name}.vanished`)];
  const warning = (): string | undefined =>
    existsSync(vanished)
      ? `The HL7 inbox in ${directory} had vanished, so its waiting messages are lost, including any urgent results. Have the senders repeat their recent messages, then delete ${vanished}.`
      : undefined;
  if (existsSync(opened) && !hasData(join(directory, 'inbox.sqlite'))) {
    replaceFileNow(vanished, `${new Date().toISOString()}\n`);
    io.err(jsonLine({ event: 'hl7-inbox-vanished' }));
  }
  if (existsSync(vanished)) io.err(`Warning: ${warning()}\n`);
  return {
    warning,
    noteOpened() {
      mkdirSync(noteDirectory, { recursive: true, mode: 0o700 });
      if (!existsSync(opened)) replaceFileNow(opened, `${resolve(directory)}\n`);
    },
  };
}
