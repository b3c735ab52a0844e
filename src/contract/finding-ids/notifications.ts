/** Findings about notifications. */
export type NotificationFindingId = 'notifications-unreadable';
