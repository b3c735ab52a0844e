import type { Judge } from '../judge/judge.ts';
import type { Scene } from '../judge/scene.ts';

const unfitForPasses = (scene: Scene): string[] =>
  scene.members.filter(
    (host) =>
      !scene.isUp(host) ||
      scene.lacksDataDisk(host) ||
      scene.has(
        `disk-full ${host}`,
        `split ${host}`,
        `split-links ${host}`,
        `stop-engine ${host}`,
        `stop-engine-unseen ${host}`,
      ),
  );

/** A Linux host begins to shut down cleanly, alone or with the site. */
export function noticeShutdown(judge: Judge, host: string): void {
  const { scene } = judge;
  const { boot } = scene.site.cluster.host(host);
  if (boot === undefined || scene.shuttingDown.has(host)) return;
  scene.disturbCleanly(host);
  judge.guestsEnd(host);
  // A host that stops with a calm site notes that, although the stop takes its quorum away.
  const wasWithSite = judge.stop.isStopping(boot) && judge.routine.isUndisturbed;
  if (!wasWithSite && (!boot.mounts.has(host) || !scene.hasQuorum(host))) scene.leftNoWord.add(host);
  const unfit = unfitForPasses(scene);
  scene.shuttingDown.add(host);
  // A guest whose start has begun ends too, and the host may have left its cluster by then.
  boot.life.onEnd(() => {
    scene.shuttingDown.delete(host);
    // Hosts that stop with the site wait for each other's last passes.
    const unfitNow = wasWithSite && judge.routine.isUndisturbed ? [] : unfitForPasses(scene);
    if (wasWithSite && judge.routine.isUndisturbed) scene.stoppedWithSiteAt.set(host, scene.now);
    else if (wasWithSite) scene.leftNoWord.add(host);
    scene.missedShutdownOf.set(host, scene.lacksDataDisk(host) ? scene.members : [...unfit, ...unfitNow]);
    scene.disturbCleanly(host);
    judge.guestsEnd(host);
    // Without libvirt it cannot stop its guests, so it must not note that they are off.
    if (
      scene.has(`libvirt-dies ${host}`, `read-only-disk ${host}`, `lose-disk ${host}`, `stall-disk ${host}`)
    )
      scene.leftNoWord.add(host);
  });
}
