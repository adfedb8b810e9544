/**
 * The manifest in `lib/`, which makes that folder a package of its own: `npm pack ./lib` gives the SDK without the
 * server and the pages. Inside `phr-mesh`, it supplies the version and the aliases that the declarations use.
 */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import manifest from '../../package.json' with { type: 'json' };

export function writeSdkManifest(root: string, lib: string): void {
  const { version, license, engines, imports, exports } = manifest;
  const { 'sodium-native': sodium, ...dependencies } = manifest.dependencies;
  const declarations = Object.entries(imports).map(([alias, path]) => [
    alias,
    path.replace(/^\.(.*)\.ts$/, './types$1.d.ts'),
  ]);
  const sdk = {
    name: 'phr-mesh-sdk',
    version,
    description: 'The client SDK of PHR Mesh, for Node and browsers',
    license,
    type: 'module',
    // Libraries, also those in lazy chunks, may configure themselves when they are imported.
    sideEffects: ['./browser/*.js', './browser/vendor/**'],
    files: [
      'browser',
      'client',
      'crypto',
      'testing',
      'types',
      'docs',
      'examples',
      'THREAT-MODEL.md',
      'THIRD-PARTY-LICENCES.txt',
    ],
    imports: Object.fromEntries(declarations) as unknown,
    exports: JSON.parse(JSON.stringify(exports).replaceAll('./lib/', './')) as unknown,
    dependencies,
    // An optional peer dependency, loaded only by `phr-mesh-sdk/native`.
    peerDependencies: { 'sodium-native': sodium },
    peerDependenciesMeta: { 'sodium-native': { optional: true } },
    engines,
  };
  writeFileSync(join(lib, 'package.json'), `${JSON.stringify(sdk, undefined, 2)}\n`);
  cpSync(join(root, 'LICENSE'), join(lib, 'LICENSE'));
}
