import { cpSync, existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { zipSync } from 'fflate';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { openClinic } from '../unit/sdk/support/clinic.ts';
import { expectDemoPassed, installCommands, ROOT, UserShell } from './support/installed-package.ts';
import { commentedOutput, GUIDE_PROGRAMS } from './support/sdk-guide.ts';
import { bundleWebApplication, openWebApplication } from './support/web-application.ts';

/** The packed file, installed with the README's command on the machine's own Node. install.long.test.ts adds the git route. */
const shell = new UserShell();
const installed = join(shell.prefix, 'lib/node_modules/phr-mesh');
const [, install = '', demo = ''] = installCommands('README.md');
const read = (...path: string[]) => readFileSync(join(...path), 'utf8');
const libIdentity = () => statSync(join(ROOT, 'lib/node/main.js')).birthtimeMs;
let libBeforePacking: number;
let keepDemoData = false;

beforeAll(async () => {
  libBeforePacking = libIdentity();
  await shell.packCheckout();
  await shell.run(install);
});
afterAll(() => {
  if (!keepDemoData) shell.remove();
});

describe('the installed package', () => {
  it('packs without rebuilding an up-to-date lib/, and leaves out the build stamp', () => {
    expect(libIdentity()).toBe(libBeforePacking);
    expect(globSync('lib/**/inputs.sha256', { cwd: installed })).toEqual([]);
  });

  it('ships the runbook and the monitoring files that phr setup refers to', async () => {
    await shell.run('phr init --name north --dir north --announce phr.north.example');
    const output = await shell.run('phr setup --config north/config.json && cat north/phr-prometheus.yml');
    const named = output.match(/\/[^\s"]+(?:alerts.yml|grafana.json|RECOVERY.md)/g) ?? [];
    expect(named.map((file) => file.includes('/phr-mesh/lib/docs/') && existsSync(file))).toEqual([
      true,
      true,
      true,
    ]);
  });

  it('passes all steps of the demo', async () => {
    expect(await shell.run('command -v phr')).toBe(`${shell.prefix}/bin/phr\n`);
    keepDemoData = true;
    expectDemoPassed(await shell.run(demo));
    keepDemoData = false;
  });

  it('names the devnet as its user starts it, here and in a checkout', async () => {
    expect(await shell.run('phr devnet --help')).toContain('Usage: phr devnet');
    // Node logs the modules that it loads.
    const help = await shell.run('NODE_DEBUG=esm npm run -s devnet -- --help 2>&1', ROOT);
    expect(help).toContain('Usage: npm run devnet --');
    expect(help).toContain('/lib/scripts/devnet/main.js');
    expect(help).not.toContain('/scripts/devnet/main.ts');
  });

  it('provides the SDK and its native backend', async () => {
    const program = `
      import { connect } from "phr-mesh";
      import { createNativeBackend } from "phr-mesh/native";
      console.log(typeof connect, typeof (await createNativeBackend()));`;
    const output = await shell.run(`node --input-type=module -e '${program}'`, join(shell.prefix, 'lib'));
    expect(output).toBe('function object\n');
  });

  it('has a README whose links work', () => {
    expect(brokenLinks(installed, 'README.md')).toEqual([]);
  });
});

describe('the standalone SDK', () => {
  const app = join(shell.folder, 'app');
  const sdk = join(app, 'node_modules/phr-mesh');

  beforeAll(async () => {
    await shell.run(installCommands('docs/SDK.md').slice(1).join(' && '));
    mkdirSync(app);
    writeFileSync(join(app, 'package.json'), '{ "type": "module" }');
    await shell.run(
      firstBlock('sh', ROOT, 'client/README.md')
        .replace('file:', 'file:../')
        .replace('<version>', manifestIn(ROOT).version),
      app,
    );
  });

  it('builds a standalone SDK package with the commands in the SDK guide', async () => {
    expect(manifestIn(sdk).name).toBe('phr-mesh-sdk');
    expect(globSync('*', { cwd: join(app, 'node_modules') }).toSorted()).toEqual([
      'multiformats',
      'phr-mesh',
      'zod',
    ]);
    expect(globSync('{node,dashboard,scripts}', { cwd: sdk })).toEqual([]);
    const exportsIn = (cwd: string) =>
      shell.run(`node -e 'import("phr-mesh").then((sdk) => console.log(Object.keys(sdk).join()))'`, cwd);
    const names = await exportsIn(app);
    expect(names).toContain('connect');
    expect(names).toBe(await exportsIn(join(shell.prefix, 'lib')));
  });

  it('has a README and a manual whose links work', () => {
    expect(read(sdk, 'README.md')).toContain('](docs/SDK.md)');
    expect(read(sdk, 'docs/SDK.md')).toContain('](../examples/records.ts)');
    expect(read(sdk, 'docs/SDK.md')).toContain('](upgrading/README.md)');
    expect(globSync('**/*.md', { cwd: sdk }).flatMap((file) => brokenLinks(sdk, file))).toEqual([]);
  });

  async function expectPrintsItsComments(file: string) {
    const printed = await shell.run(`FORCE_COLOR=0 node ${file}`, app);
    expect(printed.trim().split('\n')).toEqual(commentedOutput(read(app, file)));
  }

  it('runs the program of its README, whose errors are of the SDK’s own class', async () => {
    const refusal = `
      import { ClientError } from 'phr-mesh';
      const error = await doctor.people.approve(patient.keys.id).catch((error) => error);
      console.log(error instanceof ClientError, error.reason); // true role-not-allowed`;
    writeFileSync(join(app, 'first.mjs'), firstBlock('js', sdk, 'README.md') + refusal);
    await expectPrintsItsComments('first.mjs');
  });

  it('compiles and runs the examples under strict TypeScript', async () => {
    // The application's development dependencies. They are copied, so that no import can lead into the checkout.
    for (const name of ['@medplum/fhirtypes', '@types/node', 'undici-types'])
      cpSync(join(ROOT, 'node_modules', name), join(shell.folder, 'node_modules', name), { recursive: true });
    // The device speaks MQTT to a gateway, and does not use the SDK.
    cpSync(join(sdk, 'examples'), app, { recursive: true, filter: (file) => !file.endsWith('device.ts') });
    cpSync(join(ROOT, 'tests/fixtures/typed-client.ts'), join(app, 'typed-client.ts'));
    for (const [name, program] of Object.entries(GUIDE_PROGRAMS))
      writeFileSync(join(app, `guide-${name}.ts`), program);
    const flags = '--strict --module nodenext --target es2022 --types node --rewriteRelativeImportExtensions';
    await shell.run(`'${ROOT}node_modules/.bin/tsc' ${flags} *.ts`, app);
    await expectPrintsItsComments('guide-first.js');
    expect(await shell.run('node --test --test-reporter tap pager.test.js', app)).toContain('# pass 1\n');
  });

  it('starts a web application with at most 430 kB, and loads the rest on demand', async () => {
    const { files, firstBytes } = await bundleWebApplication(
      app,
      `import { connect, createClient, derivePersonKeys, indexedDbStore, nobleBackend } from 'phr-mesh';
       globalThis.sdk = { connect, createClient, derivePersonKeys, indexedDbStore, nobleBackend };`,
    );
    expect(firstBytes).toBeLessThanOrEqual(430_000);

    const { network, maria } = await openClinic();
    const { browser, page } = await openWebApplication(files, network.fetchOf());
    onTestFinished(() => browser.close());
    const resource = { resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } };
    const zip = zipSync({
      'a.json': utf8(JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry: [{ resource }] })),
    });
    const found = await page.evaluate(
      async ({ root, file, nowMs, ...init }) => {
        const backend = sdk.nobleBackend;
        const keys = sdk.derivePersonKeys(backend, root);
        const offlineStore = sdk.indexedDbStore();
        const chart = sdk
          .createClient({
            ...init,
            baseUrl: origin,
            backend,
            keys,
            offlineStore,
            clock: { now: () => nowMs },
          })
          .chart();
        await chart.import(file);
        for (const name of ['00000001', '00000002']) await offlineStore.put(name, Uint8Array.of(7));
        await offlineStore.delete('00000002');
        return (await chart.search({ type: 'AllergyIntolerance' })).entries.map((entry) => entry.resource);
      },
      {
        root: Uint8Array.from(maria.keys.root),
        file: zip,
        nowMs: network.timeMs,
        genesis: Uint8Array.from(network.genesisBytes),
        nodeId: toHex(maria.nodeId),
      },
    );
    expect(found).toMatchObject([resource]);
    await page.reload();
    expect(await page.evaluate(async () => [...(await sdk.indexedDbStore().list('0000000'))])).toEqual([
      ['00000001', Uint8Array.of(7)],
    ]);
  });

  it('lets a bundler drop the client from either package', async () => {
    for (const project of [app, join(shell.prefix, 'lib')]) {
      const script = "import { toHex } from 'phr-mesh'; console.log(toHex);";
      expect((await bundleWebApplication(project, script)).firstBytes).toBeLessThan(5000);
    }
  });
});

const firstBlock = (language: string, ...path: string[]) =>
  read(...path)
    .split(`\`\`\`${language}\n`)[1]
    .split('```')[0];

function brokenLinks(folder: string, file: string): string[] {
  return [...read(folder, file).matchAll(/\]\((?!\w+:)([^)#\s]+)[^)]*\)/g)]
    .filter(([, target]) => !existsSync(join(folder, dirname(file), target)))
    .map(([, target]) => `${file}: ${target}`);
}

interface Manifest {
  name: string;
  version: string;
  dependencies?: Record<string, string>;
}
const manifestIn = (folder: string) => JSON.parse(read(folder, 'package.json')) as Manifest;

/** Returns the first capture group of every match in the files, without duplicates. */
const findAll = (cwd: string, files: string, pattern: RegExp) =>
  new Set(
    globSync(files, { cwd }).flatMap((file) =>
      [...read(cwd, file).matchAll(pattern)].map(([, found = '']) => found),
    ),
  );

/**
 * These tests discover the packages independently of the module lists and the lock file that the build uses.
 */
describe('the licence notices and the SBOM', () => {
  let components: { name: string; version?: string; purl?: string }[];
  let notices: string[];

  beforeAll(() => {
    ({ components } = JSON.parse(read(installed, 'lib/sbom.cdx.json')) as { components: typeof components });
    notices = read(installed, 'lib/THIRD-PARTY-LICENCES.txt').split(/\n\n-{80}\n\n/);
  });

  function expectListedWithDependencies(names: Set<string>) {
    for (const name of names) {
      const manifest = manifestIn(join(ROOT, 'node_modules', name));
      expectListed(manifest);
      for (const dependency of Object.keys(manifest.dependencies ?? {})) names.add(dependency);
    }
  }

  function expectListed({ name, version }: Manifest) {
    expect(components.map(({ purl }) => purl)).toContain(`pkg:npm/${name.replace('@', '%40')}@${version}`);
    expect(
      notices.find((notice) => notice.startsWith(`${name} ${version} (`)),
      name,
    ).toMatch(/Copyright/);
  }

  it('lists every package that the shipped bundles name in their source path comments', () => {
    const folders = findAll(
      installed,
      'lib/**/*.js',
      /^\/\/ ((?:\S*\/)?node_modules\/(?:@[^/]+\/)?[^/]+)\//gm,
    );
    expect(folders.size).toBeGreaterThan(150);
    for (const folder of folders) {
      // A package that another has copied into itself has no manifest, so it is listed without a version.
      if (existsSync(join(ROOT, folder, 'package.json'))) expectListed(manifestIn(join(ROOT, folder)));
      else expect(components.map(({ purl }) => purl)).toContain(`pkg:npm/${basename(folder)}`);
    }
  });

  it('lists every package that the pages and their workers import, with its dependencies', () => {
    const imported = /(?:from |import ?\(?)'((?:@[\w-]+\/)?\w[\w-]*)(?:\/[^']*)?'/g;
    const names = findAll(ROOT, 'dashboard/app/**/*.{ts,tsx}', imported);
    expect([...names]).toEqual(expect.arrayContaining(['preact', 'uplot', 'lean-qr', '@zxcvbn-ts/core']));
    expectListedWithDependencies(names);
  });

  // Uses the checkout's node_modules, because a fresh install depends on what the registry has that day.
  it("lists the package's direct and transitive dependencies", () => {
    const { dependencies = {} } = manifestIn(installed);
    expectListedWithDependencies(new Set(Object.keys(dependencies)));
  });

  it('lists the libsodium version that the WebAssembly module reports', async () => {
    const { default: sodium } = await import('libsodium-wrappers-sumo');
    await sodium.ready;
    expect(components.map(({ purl }) => purl)).toContain(
      `pkg:generic/libsodium@${sodium.SODIUM_VERSION_STRING}`,
    );
  });

  it('includes a licence text for every npm package', () => {
    const isFullText = (text = '') => /WARRANT|WHAT THE FUCK/.test(text) && text.length > 350;
    for (const { name, version } of components.filter(({ purl }) => /^pkg:npm\/.+@/.test(purl ?? ''))) {
      const notice = notices.find((text) => text.startsWith(`${name} ${version} (`)) ?? '';
      const standard = /Used under (\S+)\. Its full text/.exec(notice)?.[1];
      const text =
        standard === undefined ? notice : notices.find((one) => one.startsWith(`Full text of ${standard}\n`));
      expect(isFullText(text), name).toBe(true);
    }
  });
});

it('has an SDK that uses no API that older browsers lack', () => {
  const newer = [
    /\b(?:(?:Object|Map)\.groupBy|Array\.fromAsync|Promise\.(?:withResolvers|try)|Iterator\.from|RegExp\.escape)\(/,
    /\.(?:keys|values|entries)\(\)\.(?:map|filter|some|every|find|flatMap|reduce|take|drop|toArray)\(/,
    /\.(?:symmetricDifference|difference|isSubsetOf|isSupersetOf|isDisjointFrom)\(/,
  ];
  const lines = read(installed, 'lib', 'client/index.js').split('\n');
  expect(lines.filter((line) => newer.some((pattern) => pattern.test(line)))).toEqual([]);
});
