import { mkdir, writeFile } from 'node:fs/promises';
import { nobleBackend } from '#crypto';
import { artefactsOf } from './artefacts.ts';
import { AREAS, buildCases } from './build/all.ts';

/**
 * Regenerates the frozen vectors deterministically. A change to an existing case is a format change, which
 * needs a new suite.
 */
const write = (path: string, text: string) => writeFile(new URL(path, import.meta.url), `${text}\n`);
for (const [name, artefact] of Object.entries(await artefactsOf(nobleBackend))) {
  await write(`${name}.json`, JSON.stringify(artefact, null, 2));
}
await mkdir(new URL('cases/', import.meta.url), { recursive: true });
let count = 0;
for (const name of AREAS) {
  const cases = await buildCases(name);
  count += cases.length;
  // One case per line, so that grep finds a case and a diff shows which one changed.
  const lines = cases.map((one) => JSON.stringify(one));
  await write(`cases/${name}.json`, `[\n${lines.join(',\n')}\n]`);
}
process.stdout.write(`${count} cases\n`);
