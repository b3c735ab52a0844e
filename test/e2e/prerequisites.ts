/** Debian packages for the browser and Electron suites: the browser and a font. */
export const chromiumPackages: readonly string[] = [
  'chromium',
  'chromium-headless-shell',
  'fonts-dejavu-core',
];

export const chromiumPath = process.env.MINIME_CHROMIUM ?? '/usr/bin/chromium';
/** The same browser without windows of its own, which take half of its processor time. */
export const headlessPath = process.env.MINIME_CHROMIUM ?? '/usr/bin/chromium-headless-shell';
