import { surviveMany } from './run/many.ts';

surviveMany(1);
