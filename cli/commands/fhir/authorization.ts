/** Reads the `--clients` and `--openid` files. */
import { dirname, resolve } from 'node:path';
import type { OAuthServerInit } from '#servers/fhir';
import { jsonLine, UsageError, type CommandArgs } from '../../command.ts';
import { readFirstLine, readSmallJsonFile } from '../../files/small-file.ts';

const SETTINGS_BYTES_MAX = 4 * 1024 * 1024;

/** @throws UsageError that describes the problem in either file */
export async function readAuthorization({
  options,
  io,
}: CommandArgs): Promise<Pick<OAuthServerInit, 'clients' | 'openId'>> {
  const { clientWarnings, parseOpenIdSettings, parseRegisteredClients } = await import('#servers/fhir');
  const [clientsFile, openIdFile] = [options.path('clients'), options.path('openid')];
  const clients = clientsFile === undefined ? [] : readJson(clientsFile, '--clients', parseRegisteredClients);
  for (const reason of clientWarnings(clients)) io.err(jsonLine({ event: 'client-setting-ignored', reason }));
  if (openIdFile === undefined) return { clients };
  const settings = readJson(openIdFile, '--openid', parseOpenIdSettings);
  const clientSecret = readFirstLine(resolve(dirname(openIdFile), settings.client_secret_file));
  if (clientSecret === '') throw new UsageError('--openid: the first line of client_secret_file is empty');
  return { clients, openId: { settings, clientSecret, onEvent: (line) => io.err(jsonLine(line)) } };
}

function readJson<T>(file: string, option: string, parse: (value: unknown) => T): T {
  const value = readSmallJsonFile(file, SETTINGS_BYTES_MAX, option);
  try {
    return parse(value);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new UsageError(`${option}: ${error.message}`);
  }
}
