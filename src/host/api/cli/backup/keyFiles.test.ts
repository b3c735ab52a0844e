import { expect, test } from 'vitest';
import { newSheetKey, typedSheetKey } from '../../../../vault/keys.ts';
import { recoverySheetOf } from '../../../../vault/sheet.ts';
import { secretsIn } from './keyFiles.ts';

const access = { accessKey: 'ID', secretKey: 'se/c+ret=' };
const minio = `{"url":"http://s3.example/api","accessKey":"ID","secretKey":"se/c+ret=","api":"s3v4","path":"auto"}`;
const csv = '\uFEFFAccess key ID,Secret access key\r\nID,se/c+ret=\r\n';
const key = newSheetKey();
const sheet = recoverySheetOf('https://s3.example/b', key);
const read = (text: string) => secretsIn(Buffer.from(text));

test.each([
  ['our own JSON', JSON.stringify(access)],
  ['credentials.json of MinIO', minio],
  ['accessKeys.csv of AWS', csv],
  ['the same from a spreadsheet', 'Keys;\n"Access key ID";"Secret access key"\n"ID";"se/c+ret="\n;\n'],
  ['a new user of AWS', 'User name,Password,Access key ID,Secret access key\nanna,"a,b",ID,se/c+ret='],
  ['the output of aws iam', '{"AccessKey": {"AccessKeyId": "ID", "SecretAccessKey": "se/c+ret="}}'],
  ['that of radosgw-admin', '{"user_id": "u", "keys": [{"access_key": "ID", "secret_key": "se/c+ret="}]}'],
  ['a profile of AWS', '[default]\naws_access_key_id = ID\naws_secret_access_key = se/c+ret=\n'],
  ['rclone.conf', '[far]\ntype = s3\n; old\naccess_key_id = ID\nsecret_access_key = se/c+ret=\n'],
  ['variables', 'export AWS_ACCESS_KEY_ID="ID"\nexport AWS_SECRET_ACCESS_KEY=\'se/c+ret=\''],
  ['the page of B2', 'keyID: ID\nkeyName: vault\napplicationKey: se/c+ret='],
])('the access key is read from %s', (_name, text) => {
  expect(read(text)).toEqual({ value: access });
  expect(secretsIn(Buffer.from(`\uFEFF${text}`, 'utf16le'))).toEqual({ value: access });
  expect(read(sheet + text)).toEqual({ value: { ...access, sheetKey: key } });
});

test.each([sheet, key, key.slice(16).replace(/.{20}/g, '$&\n'), JSON.stringify({ sheetKey: key }, null, 2)])(
  'the sheet, or only its key, may be given: %#',
  (text) => expect(typedSheetKey(read(text).value.sheetKey)).toBe(key),
);

test.each([
  ['{"accessKey": "ID", "secretkey": "se/c+ret="}', 'no such setting: secretkey'],
  ['{"accessKey": "ID",}', 'not JSON'],
  [`${csv}OTHER,other\n`, 'several access keys'],
  ['aws_access_key_id=ID\naws_secret_access_key=se/c+ret=\naws_session_token=t', 'will expire'],
  ['se/c+ret=', 'no access key'],
  [sheet + recoverySheetOf('https://s3.example/b', newSheetKey()), 'several recovery sheets'],
])('what is unclear is refused, and no secret is quoted: %#', (text, why) => {
  expect(read(text).problem).toContain(why);
  expect(read(text).problem).not.toContain('c+ret');
});
