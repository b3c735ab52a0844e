/** The time zone of this host, e.g. America/Chicago. UTC if it has no name. */
export const hostTimeZone = (): string =>
  new Intl.DateTimeFormat('en-US').resolvedOptions().timeZone || 'UTC';
