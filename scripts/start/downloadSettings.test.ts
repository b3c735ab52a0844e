import { expect, test } from 'vitest';
import { downloadIsRedirected, installerEnvironment, readNpmSettings } from './downloadSettings.ts';

test.each([
  [{ HTTP_PROXY: 'http://a' }, {}, { https_proxy: 'http://a' }],
  [{ https_proxy: 'a:3128' }, { 'https-proxy': 'http://b' }, { https_proxy: 'http://a:3128' }],
  [{ npm_config_https_proxy: 'http://anna:secret@a' }, {}, { HTTPS_PROXY: 'http://anna:secret@a' }],
  [{}, { proxy: 'http://a', 'https-proxy': 'http://b' }, { http_proxy: 'http://a', https_proxy: 'http://b' }],
  [{}, { proxy: false, 'https-proxy': null, noproxy: [''] }, { https_proxy: undefined, no_proxy: undefined }],
  [{ npm_config_noproxy: 'a\n\nb' }, {}, { no_proxy: 'a,b' }],
  [{ NO_PROXY: 'a' }, { noproxy: ['b'] }, { no_proxy: 'a' }],
  [{ NODE_EXTRA_CA_CERTS: 'a.pem' }, { cafile: 'b.pem' }, { NODE_EXTRA_CA_CERTS: 'a.pem' }],
  [{}, { electron_mirror: 'https://a/' }, { ELECTRON_MIRROR: 'https://a/' }],
])('with the variables %j and the settings %j, the installer gets %j', (variables, settings, expected) => {
  expect(installerEnvironment(variables, settings)).toMatchObject(expected);
});

test('the download is redirected if a mirror, proxy or cache is set', () => {
  const isRedirected = (variables: NodeJS.ProcessEnv, settings = {}) =>
    downloadIsRedirected(installerEnvironment(variables, settings));
  expect(isRedirected({})).toBe(false);
  expect(isRedirected({ ELECTRON_MIRROR: '' })).toBe(false);
  for (const name of ['ELECTRON_MIRROR', 'https_proxy', 'HTTP_PROXY', 'electron_config_cache'])
    expect(isRedirected({ [name]: 'x' })).toBe(true);
  expect(isRedirected({}, { proxy: 'http://a' })).toBe(true);
});

test('a machine without npm has no settings', () => {
  expect(readNpmSettings(import.meta.dirname, { PATH: import.meta.dirname })).toEqual({});
});
