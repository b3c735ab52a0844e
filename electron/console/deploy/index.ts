/** Deployment of clusters: the functions that the core calls. All of them reject with a MinimeError. */
export { reviewAlone } from './alone/alonePackages.ts';
export { nodeNameFor, setUpAlone } from './alone/setUpAlone.ts';
export { shrink } from './alone/shrink.ts';
export type { ClusterRef, DeployContext, ProofContext } from './context.ts';
export { nodesOf } from './context.ts';
export { deploy } from './deploy.ts';
export { commonFolders } from './facts/commonFolders.ts';
export { hostFacts } from './facts/hostFacts.ts';
export { hostStorage } from './facts/hostStorage.ts';
export { nodeProblem, programDiffers } from './facts/installedProgram.ts';
export { probeOf } from './facts/probe.ts';
export { fenceAgentForm } from './fence-agents/metadata.ts';
export { requireUnlocked, whileLocked } from './host-lock/hostLock.ts';
export { type HostResources, readHostResources } from './hostFiles.ts';
export { installFenceAgent } from './installPackages.ts';
export {
  addHost,
  type ChangeReview,
  changeCluster,
  choicesOf,
  removeHost,
  reviewChange,
} from './membership/change.ts';
export { presentWitness } from './membership/machines.ts';
export { reviewUpdate, updateHostProgram } from './membership/updateHostProgram.ts';
export { noteDeployment } from './note.ts';
export { plan } from './plan/plan.ts';
export { findCables } from './preflight/cables.ts';
export { preflight } from './preflight/preflight.ts';
export { removeCluster } from './removal/removeCluster.ts';
export { fenceTest } from './verify/fenceTest.ts';
export { verify } from './verify/verify.ts';
export { watchdogTest } from './verify/watchdogTest.ts';
