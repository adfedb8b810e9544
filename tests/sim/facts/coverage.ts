/** Finds the files of the clinical path whose branches a run reaches least, from V8's block coverage. */
import { globSync, readFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const ROOT = join(import.meta.dirname, '../../..');
const PATH = [
  'client/clinical/**/*.ts',
  'client/sdk/{chart,reading,writing/alerts,records/store,teamwork/worklist,teamwork/messages}/**/*.ts',
  'servers/{hl7,fhir/{handlers,write,pull,search},gateway/{intake,upload}}/**/*.ts',
  'dashboard/app/worker/{record,alerts,entry,messaging}/**/*.ts',
  'cli/commands/{import,archive}/*.ts',
];
/** Studies, erasure and lists of access have tests of their own. */
const ELSEWHERE = /\/(research|studies|erase|access)\//;
/** The shortest file worth a reader's time, in characters of code. */
const CODE_MIN = 1500;

/** Call it before the product is loaded. It returns a function that lists the files, least reached first. */
export async function startCoverage(): Promise<() => Promise<string[]>> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  return async () => {
    const scripts = new Map(
      (await session.post('Profiler.takePreciseCoverage')).result.map((one) => [
        one.url.replace(/^(?=\/)/, 'file://'),
        one,
      ]),
    );
    const files = globSync(PATH, { cwd: ROOT })
      .filter((file) => !ELSEWHERE.test(file))
      .map((file) => {
        const source = readFileSync(join(ROOT, file), 'utf8');
        const isReached = new Uint8Array(source.length);
        // Stripping types keeps every offset. Outer ranges come before the ranges within them.
        for (const { ranges } of scripts.get(pathToFileURL(join(ROOT, file)).href)?.functions ?? [])
          for (const { startOffset, endOffset, count } of ranges)
            isReached.fill(Math.min(count, 1), startOffset, endOffset);
        const code = [
          ...source
            .replaceAll(/\/\*[^]*?\*\/|\/\/.*|^(import|export (\*|type )?\{)[^;]*;/gm, (text) =>
              ' '.repeat(text.length),
            )
            .matchAll(/\S/g),
        ];
        const missed = code.filter(({ index }) => isReached[index] === 0).length;
        return { file, size: code.length, missed };
      });
    return files
      .filter(({ size }) => size >= CODE_MIN)
      .toSorted((a, b) => b.missed / b.size - a.missed / a.size || b.missed - a.missed)
      .map(
        ({ file, size, missed }) =>
          `${String(Math.round(100 - (100 * missed) / size)).padStart(3)} % of ${String(size).padStart(5)} characters  ${file}`,
      );
  };
}
