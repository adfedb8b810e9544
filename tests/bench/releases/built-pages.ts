/** Finds a release's built worker, and says which of today's calls that release's pages make. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { CallName } from '../../../dashboard/app/worker/calls.ts';

export const NOT_CALLED = Symbol('not called');

/** The categories that each preset of a share has gained since 0.5.0. */
const ADDED_CATEGORIES: Readonly<Record<string, readonly string[]>> = {
  opinion: ['procedure', 'immunization', 'device'],
  cover: ['social-history'],
};

interface ShareInput {
  readonly categories: readonly string[];
  readonly submission?: string;
}

export interface BuiltPages {
  readonly workerFile: string;
  /** The input that these pages give a call where today's give `input`, or `NOT_CALLED`. */
  inputOf(name: CallName, input: unknown): unknown;
}

/** @param folder an installed package, or a built checkout */
export function pagesOf(folder: string): BuiltPages {
  const assets = ['dashboard/dist/assets', 'lib/dashboard/dist/assets']
    .map((path) => join(folder, path))
    .find((path) => existsSync(path));
  const [worker] = assets === undefined ? [] : globSync('worker.*.js', { cwd: assets });
  if (assets === undefined || worker === undefined)
    throw new Error(`${folder} is neither an installed phr-mesh nor a built checkout`);
  return { workerFile: join(assets, worker), inputOf: (_name, input) => input };
}

/** Release 0.5.0 must not pay for work that its pages never asked for. */
export function pagesOf050(folder: string): BuiltPages {
  const { workerFile } = pagesOf(folder);
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version?: string };
  if (version !== '0.5.0') throw new Error(`${folder} has release ${version}, not 0.5.0`);
  const scripts = globSync(join(dirname(workerFile), '*.js')).map((file) => readFileSync(file, 'utf8'));
  const inputOf: BuiltPages['inputOf'] = (name, input) => {
    if (!scripts.some((script) => script.includes(name))) return NOT_CALLED;
    if (name === 'doctor.share' || name === 'share.previewShare') return shareOf050(input as ShareInput);
    if (name !== 'record.getLatestMeasurements') return input;
    // It made one such call for a screen or a reload. Only the call that adds older values lacks this field.
    return 'isRecent' in (input as object) ? without(input, 'isRecent') : NOT_CALLED;
  };
  return { workerFile, inputOf };
}

/** `giveShare` names its preset as the submission. The only share that a job previews is the default one. */
function shareOf050({ submission = 'opinion', categories, ...rest }: ShareInput): ShareInput {
  return { ...rest, categories: categories.filter((name) => !ADDED_CATEGORIES[submission]?.includes(name)) };
}

const without = (input: unknown, field: string): object =>
  Object.fromEntries(Object.entries(input as object).filter(([name]) => name !== field));
