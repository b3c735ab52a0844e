export const texts = {
  label: 'Tasks of all hosts',
  title: 'Tasks',
  titleRunning: (tasks: number) => `Tasks (${tasks} running)`,
  none: 'Nothing is running',
  unknown: 'Not up to date',
  noneLately: 'Nothing in the last hour',
  progress: (task: string) => `Progress of ${task}`,
  moves: (host: string, moves: string) => `${host}: ${moves}`,
  update: (site: string) => `Update of ${site}`,
  backup: (kind: string, vm: string) => `${kind} of ${vm}`,
};
