import { useState } from 'react';

/** The texts of a form, and what is wrong with each. A field follows `proposed` until it is changed. */
export function useFields<Fields extends Record<keyof Fields, string>>(proposed: Fields) {
  const [edits, setFields] = useState<Partial<Fields>>({});
  const fields: Fields = { ...proposed, ...edits };
  const [problems, setProblems] = useState<Partial<Record<keyof Fields, string>>>({});
  const bind = (key: keyof Fields) => ({
    value: fields[key],
    problem: problems[key],
    onChange: (text: string) => {
      setFields({ ...edits, [key]: text });
      setProblems({});
    },
  });
  return { fields, setFields, setProblems, bind };
}
