// delay ONE_WAY_MICROSECONDS PORT...
// Relays connections to each PORT of 127.0.0.1, with a delay in both directions. Prints the port of each relay, in one line.
// The proxy of the tests does not fit here: .NET's timers have a resolution of a millisecond.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000L

typedef struct Chunk {
  struct Chunk *next;
  long due;
  int length;
  char bytes[];
} Chunk;

typedef struct {
  int from, to;
} Pair;

static long delay_ns;

static long now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * SECOND + time.tv_nsec;
}

static struct sockaddr_in loopback(int port) { return (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}}; }

// The routine owns its argument.
static pthread_t start(void *(*routine)(void *), int from, int to) {
  Pair *pair = malloc(sizeof *pair);
  *pair = (Pair){from, to};
  pthread_t thread;
  if (pthread_create(&thread, NULL, routine, pair)) abort();
  return thread;
}

static Pair take(void *argument) {
  Pair pair = *(Pair *)argument;
  free(argument);
  return pair;
}

// The queue holds at most what arrives during the delay, because a blocked send also stops the reading.
static void *forward(void *argument) {
  Pair sockets = take(argument);
  Chunk *head = NULL, *tail = NULL;
  char buffer[1 << 16];
  for (int is_open = 1; is_open || head;) {
    long wait = head ? head->due - now() : 0;
    struct timespec timeout = {wait > 0 ? wait / SECOND : 0, wait > 0 ? wait % SECOND : 0};
    if (ppoll(&(struct pollfd){is_open ? sockets.from : -1, POLLIN}, 1, head ? &timeout : NULL, NULL) > 0) {
      int length = read(sockets.from, buffer, sizeof buffer);
      if (!(is_open = length > 0)) continue;
      Chunk *chunk = malloc(sizeof *chunk + length);
      *chunk = (Chunk){NULL, now() + delay_ns, length};
      memcpy(chunk->bytes, buffer, length);
      *(head ? &tail->next : &head) = chunk;
      tail = chunk;
    }
    while (head && head->due <= now()) {
      Chunk *chunk = head;
      if (send(sockets.to, chunk->bytes, chunk->length, MSG_NOSIGNAL) < 0) is_open = 0;
      head = chunk->next;
      free(chunk);
    }
  }
  shutdown(sockets.to, SHUT_RDWR);
  return NULL;
}

// From a client's socket to a port.
static void *relay(void *argument) {
  Pair pair = take(argument);
  int client = pair.from, server = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in target = loopback(pair.to);
  if (!connect(server, (void *)&target, sizeof target)) {
    setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    pthread_t up = start(forward, client, server), down = start(forward, server, client);
    pthread_join(up, NULL);
    pthread_join(down, NULL);
  }
  close(client);
  close(server);
  return NULL;
}

// From a listening socket to a port.
static void *serve(void *argument) {
  Pair pair = take(argument);
  for (int client; (client = accept(pair.from, NULL, NULL)) >= 0;) pthread_detach(start(relay, client, pair.to));
  perror("accept");
  exit(1);
}

int main(int count, char **arguments) {
  if (count < 3) return fputs("usage: delay ONE_WAY_MICROSECONDS PORT...\n", stderr), 2;
  delay_ns = atol(arguments[1]) * 1000;
  // By default a timer may be 50 us late. The threads inherit this setting.
  prctl(PR_SET_TIMERSLACK, 1000);
  for (int i = 2; i < count; i++) {
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in address = loopback(0);
    socklen_t length = sizeof address;
    if (bind(listener, (void *)&address, length) || listen(listener, 128) || getsockname(listener, (void *)&address, &length))
      return perror("listen"), 1;
    start(serve, listener, atoi(arguments[i]));
    printf("%d%c", ntohs(address.sin_port), i + 1 < count ? ' ' : '\n');
  }
  fflush(stdout);
  pause();
}
