import { surviveMany } from '../esxi-disasters/many.ts';

surviveMany(1);
