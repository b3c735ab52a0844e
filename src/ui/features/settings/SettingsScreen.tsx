import { Radio } from '@patternfly/react-core';
import type { Settings } from '../../../contract/console-api/inventory.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { FindingList } from '../../components/findings/FindingLine.tsx';
import { Pair } from '../../components/layout/Pair.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { useAction } from '../../components/useAction.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { EmbeddedSetting } from '../embedded/EmbeddedSetting.tsx';
import { TourAgain } from '../tour/TourAgain.tsx';
import { DesktopPanel } from './DesktopPanel.tsx';
import { SupportPanel } from './SupportPanel.tsx';
import { texts } from './texts.ts';

const themes = ['system', 'light', 'dark'] as const;

export function SettingsScreen() {
  const theme = useConsole((state) => state.settings.theme);
  const app = useConsole((state) => state.app);
  const call = useCall();
  const { run, error } = useAction((value: Settings['theme']) => call('settings.set', { theme: value }));
  return (
    <Screen title={texts.title}>
      <Panel title={texts.appearance}>
        <fieldset className="mm-choices">
          <legend>{texts.theme}</legend>
          {themes.map((value) => (
            <Radio
              key={value}
              id={`theme-${value}`}
              name="theme"
              label={texts.themes[value]}
              isChecked={theme === value}
              onChange={() => void run(value)}
            />
          ))}
        </fieldset>
        {error === null ? null : <ErrorNotice error={error} />}
      </Panel>
      <DesktopPanel />
      <Panel title={texts.learn}>
        <div className="mm-stack">
          <TourAgain />
          <EmbeddedSetting />
        </div>
      </Panel>
      <SupportPanel />
      {app === null ? null : (
        <Panel title={texts.about}>
          <dl className="mm-pairs">
            <Pair name={texts.version}>{texts.minime(app.version)}</Pair>
            <Pair name={texts.shell}>{texts.shells[app.shell]}</Pair>
            <Pair name={texts.secrets}>{texts.secretStorages[app.secretStorage]}</Pair>
          </dl>
          {app.notices.length === 0 ? null : <FindingList findings={app.notices} />}
        </Panel>
      )}
    </Screen>
  );
}
