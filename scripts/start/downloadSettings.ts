import { spawnSync } from 'cross-spawn';

const NPM_MS = 15_000;

/** Variables that lead the download to another server or to a cache. */
const REDIRECTING = [
  'ELECTRON_MIRROR',
  'ELECTRON_NIGHTLY_MIRROR',
  'ELECTRON_CUSTOM_DIR',
  'NPM_CONFIG_ELECTRON_MIRROR',
  'npm_config_electron_mirror',
  'electron_config_cache',
  'https_proxy',
];

/** `environment` is a result of `installerEnvironment`. */
export function downloadIsRedirected(environment: NodeJS.ProcessEnv): boolean {
  return REDIRECTING.some((name) => Boolean(environment[name]));
}

/**
 * The variables with which Electron's installer takes the admin's proxy. By itself it ignores the usual variables and
 * all of npm's settings. A variable wins over the setting of npm with the same meaning.
 */
export function installerEnvironment(
  environment: NodeJS.ProcessEnv,
  npmSettings: Readonly<Record<string, unknown>>,
): NodeJS.ProcessEnv {
  const variable = (name: string): string | undefined =>
    environment[name] || environment[name.toUpperCase()] || undefined;
  const setting = (name: string): string | undefined => {
    // In a variable, npm separates the items of a list by empty lines.
    const value = variable(`npm_config_${name.replace('-', '_')}`)?.split('\n\n') ?? npmSettings[name];
    const texts = [value].flat().filter((item) => typeof item === 'string');
    return texts.join(',') || undefined;
  };
  const forHttps = variable('https_proxy') ?? setting('https-proxy');
  const forHttp = variable('http_proxy') ?? setting('proxy');
  return {
    ...environment,
    ...inBothCases('https_proxy', asUrl(forHttps ?? forHttp)),
    ...inBothCases('http_proxy', asUrl(forHttp ?? forHttps)),
    ...inBothCases('no_proxy', variable('no_proxy') ?? setting('noproxy')),
    // Node's own support needs no package. ELECTRON_GET_USE_PROXY silently does nothing if an optional one is missing.
    NODE_USE_ENV_PROXY: '1',
    // A proxy that inspects TLS presents certificates of the company's own authority.
    NODE_EXTRA_CA_CERTS: environment.NODE_EXTRA_CA_CERTS || setting('cafile'),
    ELECTRON_MIRROR: environment.ELECTRON_MIRROR || setting('electron_mirror'),
  };
}

/** Windows has one variable for both spellings, and passes on whichever it finds first. */
const inBothCases = (name: string, value: string | undefined): NodeJS.ProcessEnv => ({
  [name]: value,
  [name.toUpperCase()]: value,
});

/** curl accepts `proxy:3128`, so admins write that. Node does not. */
const asUrl = (proxy: string | undefined): string | undefined =>
  proxy === undefined || proxy.includes('://') ? proxy : `http://${proxy}`;

/**
 * The settings that npm has in this folder, or none if npm is missing. npm withholds those that contain a password,
 * except from its own scripts: `npm start` gets them as variables.
 */
export function readNpmSettings(folder: string, environment: NodeJS.ProcessEnv): Record<string, unknown> {
  const { status, stdout } = spawnSync('npm', ['config', 'list', '--json', '--no-update-notifier'], {
    cwd: folder,
    env: environment,
    encoding: 'utf8',
    timeout: NPM_MS,
  });
  try {
    return status === 0 ? (JSON.parse(stdout) as Record<string, unknown>) : {};
  } catch {
    // A wrapper of npm has printed something else. The variables still apply.
    return {};
  }
}
