/**
 * CPU profiling of individual jobs. Nodes preload this file with the output folder in its query string;
 * SIGUSR2 then starts and stops a profile.
 */
import { renameSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { join } from 'node:path';

/** Starts profiling this process, and returns the function that stops and saves the profile. */
export async function startProfile(file: string): Promise<() => Promise<void>> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.start');
  return async () => {
    const { profile } = await session.post('Profiler.stop');
    session.disconnect();
    writeFileSync(`${file}.part`, JSON.stringify(profile));
    renameSync(`${file}.part`, file);
  };
}

export const preloadOption = (folder: string): string =>
  `--import=${import.meta.url}?folder=${encodeURIComponent(folder)}`;

export const profileFile = (folder: string, name: string | number): string =>
  join(folder, `${name}.cpuprofile`);

const folder = new URL(import.meta.url).searchParams.get('folder');
if (folder !== null) {
  let running: ReturnType<typeof startProfile> | undefined;
  process.on('SIGUSR2', () => {
    void running?.then((stop) => stop());
    running = running === undefined ? startProfile(profileFile(folder, process.pid)) : undefined;
  });
}
