/* The console updates the witness through the same interface, so both share its definition. */
export {
  bringsKernel,
  type Installation,
  type Packages,
  type PendingUpdates,
} from '../../provision/packages/packages.ts';
