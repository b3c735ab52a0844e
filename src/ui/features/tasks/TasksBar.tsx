import { Button } from '@patternfly/react-core';
import { AngleDownIcon, AngleUpIcon } from '@patternfly/react-icons';
import { useId, useState } from 'react';
import { Meter } from '../../components/Meter.tsx';
import { Status } from '../../components/status/Status.tsx';
import { Age, Since } from '../../components/time/Age.tsx';
import { useNow } from '../../components/time/clock.ts';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { selectTasks, type Task } from './tasks.ts';
import { texts } from './texts.ts';

/** Finished tasks stay visible for this long. */
const keptMs = 3_600_000;
const mostShown = 50;

/** The bar at the bottom of every screen: what is in progress in all clusters, and what has just finished. */
export function TasksBar() {
  const id = useId();
  const [isOpen, setOpen] = useState(false);
  const tasks = useConsole(selectTasks);
  const now = useNow();
  const shown = tasks.filter(({ endedAt }) => endedAt === null || now - endedAt < keptMs).slice(0, mostShown);
  const running = shown.filter(({ endedAt, tone }) => endedAt === null && tone !== 'unknown');
  const [first] = shown;
  return (
    <section className="mm-tasks" aria-label={texts.label}>
      <div className="mm-tasks-line">
        <Button
          variant="plain"
          size="sm"
          icon={isOpen ? <AngleDownIcon /> : <AngleUpIcon />}
          aria-expanded={isOpen}
          aria-controls={id}
          onClick={() => setOpen(!isOpen)}
        >
          {running.length === 0 ? texts.title : texts.titleRunning(running.length)}
        </Button>
        {isOpen ? null : first === undefined ? (
          <span className="mm-dim">{texts.none}</span>
        ) : (
          <TaskLine task={first} />
        )}
      </div>
      {isOpen ? (
        <ul id={id} className="mm-tasks-list">
          {shown.length === 0 ? <li className="mm-dim">{texts.noneLately}</li> : null}
          {shown.map((task) => (
            <li key={task.id}>
              <TaskLine task={task} />
            </li>
          ))}
        </ul>
      ) : null}
    </section>
  );
}

function TaskLine({ task: { title, tone, word, percent, startedAt, endedAt, route } }: { task: Task }) {
  return (
    <span className="mm-task">
      <a href={routeHref(route)}>{title}</a>
      <Status tone={tone}>{word}</Status>
      {percent === null ? null : <Meter value={percent} warnAt={101} label={texts.progress(title)} />}
      <span className="mm-dim">{endedAt === null ? <Since at={startedAt} /> : <Age at={endedAt} />}</span>
    </span>
  );
}
