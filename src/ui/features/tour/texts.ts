/** What an admin should have seen once. Short, because admins read it in passing. */
const stops = {
  problems: {
    title: 'What is wrong right now',
    text: 'Every problem of the cluster is listed here, worst first, with its cause and what to do. If the list is empty, all is well. The number of problems is also in the corner of every screen.',
  },
  readiness: {
    title: 'If a host failed now',
    text: 'Always up to date, and calculated by the planner that real failovers use: how many VMs would restart, which would stay down, and why.',
  },
  priorities: {
    title: 'Who starts first',
    text: 'Drag VMs into the order in which they should restart, or use the keyboard. Next to the list you see what that means. Nothing changes until you apply it.',
  },
  vms: {
    title: 'Each VM, and whether it is protected',
    text: 'Where it runs, whether its definition is saved on the quorum disk (which holds VM definitions and has no vote), and what, if anything, keeps it from starting on another host.',
  },
  history: {
    title: 'What happened, and why',
    text: 'Every failover is recorded: what was detected when, where each VM went, and why it did not go to other hosts.',
  },
};

export const texts = {
  label: 'Tour',
  stop: (stop: number, all: number) => `Tour, ${stop} of ${all}`,
  stops,
  endEmbedded:
    'That’s it. Now choose “Break it” above, and kill a host. The Overview shows how the others restart its VMs.',
  endReal:
    'That’s it. On real hosts: verify the cluster and test fencing before you rely on it. Both are on the Overview.',
  done: 'Done',
  next: 'Next',
  back: 'Back',
  skip: 'Skip the tour',
  take: 'Take the tour',
  offer: 'New here? The tour takes one minute.',
  decline: 'No, thanks',
  contents: 'The most important screens, in one minute.',
  needsCluster: 'It needs a cluster: add hosts or try the embedded cluster first.',
};
