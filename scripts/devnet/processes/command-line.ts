/** Recognises a devnet's processes by their command lines, on systems without /proc. */
import { spawnSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { isAbsolute, sep } from 'node:path';

/** Every process of a devnet starts with these. Without the heap flags, `phr start` would restart itself to set them. */
export const NODE_FLAGS = [
  '--disable-warning=ExperimentalWarning',
  '--max-semi-space-size=16',
  '--heap-growing-percent=50',
];
const QUERY_TIMEOUT_MS = 30_000;

/** The devnet that a process belongs to, and its name there. */
export interface ProcessOwner {
  dataDir: string;
  name: string;
}

/** Asks the system about one process. @returns its state as `ps` abbreviates it; undefined if there is no answer */
export function queryProcess(pid: number): { state: string; commandLine: string } | undefined {
  if (process.platform === 'win32') {
    const script = `[Console]::OutputEncoding = [Text.Encoding]::UTF8; (Get-CimInstance Win32_Process -Filter 'ProcessId=${pid}').CommandLine`;
    const commandLine = outputOf('powershell.exe', ['-NoProfile', '-NonInteractive', '-Command', script]);
    return commandLine === '' ? undefined : { state: 'R', commandLine: commandLine.replaceAll('"', '') };
  }
  const line = outputOf('ps', ['-ww', '-o', 'state=', '-o', 'args=', '-p', String(pid)]);
  return line === '' ? undefined : { state: line.charAt(0), commandLine: line.replace(/^\S+\s+/, '') };
}

/** Whether a command line has the devnet's flags, and either names a file in this process's folder or ends with the devnet's. */
export function isCommandLineOf({ dataDir, name }: ProcessOwner, commandLine: string): boolean {
  const own = realPathOf(dataDir);
  if (own === undefined || !commandLine.includes(NODE_FLAGS.join(' '))) return false;
  const folder = `${sep}${name}${sep}`;
  const parts = commandLine.split(folder);
  return parts.some((_, last) => {
    // The system joins the arguments with spaces, so the path can begin at any word.
    const words = parts
      .slice(0, last + 1)
      .join(folder)
      .split(' ');
    return words.some((word, first) => isAbsolute(word) && realPathOf(words.slice(first).join(' ')) === own);
  });
}

function realPathOf(path: string): string | undefined {
  try {
    return realpathSync.native(path);
  } catch {
    return undefined;
  }
}

function outputOf(program: string, args: string[]): string {
  // In other locales, `ps` replaces the accents in a path.
  const env = { ...process.env, LC_ALL: process.platform === 'darwin' ? 'en_US.UTF-8' : 'C.UTF-8' };
  const { status, stdout } = spawnSync(program, args, {
    encoding: 'utf8',
    env,
    timeout: QUERY_TIMEOUT_MS,
    windowsHide: true,
  });
  return status === 0 ? stdout.trim() : '';
}
