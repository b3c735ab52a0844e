/** Findings about notifications. */
export type NotificationFindingId =
  | 'notifications-invalid'
  | 'notifications-ping-failing'
  | 'notifications-refused'
  | 'notifications-undelivered'
  | 'notifications-unreadable';
