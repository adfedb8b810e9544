/** Reads an archive's folder as other software would. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

export const textIn = (file: string): string => readFileSync(file, 'utf8');

/** The paths of all files below a directory, relative to it. */
export const filesIn = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(directory, join(parentPath, name)))
    .toSorted();
