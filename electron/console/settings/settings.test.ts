import { expect, it } from 'vitest';
import { createSettings, defaultSettings, type SettingsChange, type SettingsFile } from './settings.ts';

it('keeps both of two changes that are made at once, and drops one that could not be written', async () => {
  const written: SettingsFile['settings'][] = [];
  const write = async ({ settings }: SettingsFile) => {
    if (settings.tourSeen === true) throw new Error('disk full');
    written.push(settings);
  };
  const settings = createSettings(defaultSettings, { write });
  const changes: SettingsChange[] = [{ theme: 'dark' }, { tourSeen: true }, { hiddenVmColumns: ['cpu'] }];
  await Promise.allSettled(changes.map((change) => settings.set(change)));
  const both = { theme: 'dark', hiddenVmColumns: ['cpu'] };
  expect([settings.get(), written.at(-1)]).toEqual([both, both]);
});
