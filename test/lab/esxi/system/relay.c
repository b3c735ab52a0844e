// Stands in for vim-cmd, esxcli and the like: hands its arguments to the host's process, which does the work.
// Called as "extents FILE", it prints where a sparse file has data, which Node cannot find out.
#define _GNU_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static int extents(const char *path) {
  int fd = open(path, O_RDONLY);
  for (off_t start, end = 0; (start = lseek(fd, end, SEEK_DATA)) >= 0;) {
    end = lseek(fd, start, SEEK_HOLE);
    printf("%lld %lld\n", (long long)start, (long long)(end - start));
  }
  return fd < 0;
}

int main(int count, char **words) {
  const char *name = basename(words[0]);
  if (strcmp(name, "extents") == 0) return extents(words[1]);
  struct sockaddr_un address = {AF_UNIX, "/var/run/hostd"};
  int fd = socket(AF_UNIX, SOCK_STREAM, 0);
  if (connect(fd, (struct sockaddr *)&address, sizeof address) != 0) {
    fputs("Failed to login: Connection refused\n", stderr);
    return 1;
  }
  // PAM gives the password on standard input.
  static char folder[PATH_MAX], password[1024], text[65536];
  int has_password = strcmp(name, "check-password") == 0;
  if (!getcwd(folder, sizeof folder) || (has_password && read(0, password, sizeof password - 1) < 0)) return 1;
  // The request: the number of words, the folder, and the words, each ended by a zero byte.
  FILE *request = fdopen(dup(fd), "w");
  fprintf(request, "%d%c%s%c%s%c", count + has_password, 0, folder, 0, name, 0);
  for (int index = 1; index < count; index++) fprintf(request, "%s%c", words[index], 0);
  if (has_password) fprintf(request, "%s%c", password, 0);
  fclose(request);
  // The answer: pairs of a stream and a length, each with its text. Stream 0 has the exit code instead.
  for (uint32_t head[2]; recv(fd, head, sizeof head, MSG_WAITALL) == sizeof head;) {
    if (head[0] == 0) return head[1];
    if (head[1] > sizeof text || recv(fd, text, head[1], MSG_WAITALL) != head[1]) break;
    if (write(head[0], text, head[1]) < 0) break;
  }
  return 1;
}
