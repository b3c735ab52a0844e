import { surviveMany } from './vmware/many.ts';

surviveMany(1);
