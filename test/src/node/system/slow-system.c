// Preloaded into a process and its children. It makes name lookups and file operations slow where real ones are: inside libc, on
// the thread that called. No lookup reaches a resolver. See slow-system.ts for the rules.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

// Finds the line "KIND TEXT DELAY_MS ANSWER" whose text occurs in `subject`. Returns its delay, or 0.
static long delay_of(const char *kind, const char *subject, char *answer) {
  const char *path = getenv("SLOW_SYSTEM_RULES");
  FILE *rules = path ? fopen(path, "re") : NULL;
  if (!rules) return 0;
  char rule_kind[16], text[512], rule_answer[64];
  long delay_ms, found_ms = 0;
  while (fscanf(rules, "%15s %511s %ld %63s", rule_kind, text, &delay_ms, rule_answer) == 4) {
    if (strcmp(rule_kind, kind) != 0 || !strstr(subject, text)) continue;
    found_ms = delay_ms;
    if (answer) strcpy(answer, rule_answer);
  }
  fclose(rules);
  return found_ms;
}

// Rereads the rules while it waits, so that removing a rule releases the calls that it holds. Notes each such call.
static void hold(const char *kind, const char *subject, char *answer) {
  int saved = errno;
  for (long waited_ms = 0; waited_ms < delay_of(kind, subject, answer); waited_ms += 10) {
    FILE *held = waited_ms == 0 ? fopen(getenv("SLOW_SYSTEM_HELD"), "ae") : NULL;
    if (held) fprintf(held, "%s\n", subject), fclose(held);
    usleep(10000);
  }
  errno = saved;
}

static void hold_descriptor(int fd) {
  char link[32], path[512] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) > 0 && path[0] == '/') hold("file", path, NULL);
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
  char answer[64] = "127.0.0.1";
  struct in6_addr ignored;
  int is_address = !name || inet_pton(AF_INET, name, &ignored) == 1 || inet_pton(AF_INET6, name, &ignored) == 1;
  if (!is_address) hold("name", name, answer);
  if (strcmp(answer, "unknown") == 0) return EAI_NONAME;
  if (strcmp(answer, "timeout") == 0) return EAI_AGAIN;
  struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_socktype = hints ? hints->ai_socktype : 0};
  return REAL(getaddrinfo)(is_address ? name : answer, service, &numeric, found);
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  mode_t mode = va_arg(rest, mode_t);
  va_end(rest);
  hold("file", path, NULL);
  return REAL(open64)(path, flags, mode);
}

// A libuv that was built as a shared library calls these names instead.
int open(const char *path, int flags, ...) __attribute__((alias("open64")));
ssize_t pwrite(int fd, const void *bytes, size_t count, off_t offset) __attribute__((alias("pwrite64")));

ssize_t write(int fd, const void *bytes, size_t count) {
  hold_descriptor(fd);
  return REAL(write)(fd, bytes, count);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t offset) {
  hold_descriptor(fd);
  return REAL(pwrite64)(fd, bytes, count, offset);
}

int fsync(int fd) {
  hold_descriptor(fd);
  return REAL(fsync)(fd);
}

int fdatasync(int fd) {
  hold_descriptor(fd);
  return REAL(fdatasync)(fd);
}
