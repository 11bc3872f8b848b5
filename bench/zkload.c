// zkload: a load generator for the ZooKeeper protocol. One thread with epoll and pipelined requests keeps its own CPU use low.
//
//   gcc -O2 -o zkload bench/zkload.c
//   ./zkload -h 127.0.0.1:2181 -o set -c 50 -d 16 -t 10 -p SERVER_PID
//
//   -h IP:PORT[,IP:PORT...]  servers (IPv4); sessions are spread over them in turn
//   -o OP     get | exists | children | set | create | delete | mix (90% get, 10% set) | fanout | hold
//   -c N      sessions (default 10)            -d N  requests in flight per session (default 16)
//   -k N      keys per session (default 100)   -s N  value size in bytes (default 128)
//   -t SEC    measured seconds (default 10)    -w SEC warm-up seconds (default 3)
//   -p PID[,PID...]  server processes: their CPU time per operation and RSS are printed
//   -n N      create: nodes in all, instead of -t;  fanout: rounds;  hold: seconds to hold
//   -T MS     session timeout asked for (default 30000)
//   -R NAME   root node of this run (default zkload)
//
// fanout: every session sets a data watch on one node, one session sets it; prints the time from the write
// to the last notification, per round. hold: opens the sessions and pings them, prints server RSS.
// SIGTERM ends the measured seconds early. The last line is one JSON object.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { OP_CREATE = 1, OP_DELETE = 2, OP_EXISTS = 3, OP_GET = 4, OP_SET = 5, OP_CHILDREN = 8, OP_PING = 11 };
#define RING 4096
#define BUF (1 << 20)

typedef struct {
  int fd, inflight, head, tail, connected;
  uint32_t xid, seq;
  uint64_t sent[RING];
  uint8_t *out;
  int outlen, outoff;
  uint8_t *in;
  int inlen;
  int wantw;
} Session;

static Session *sessions;
static int nsess = 10, depth = 16, keys = 100, vsize = 128, secs = 10, warm = 3, timeoutms = 30000;
static long ntotal = 0;
static char *op = "get", *root = "zkload";
static int pids[64], npids;
static int ep;
static uint64_t done, errs, measured, started;
static int measuring, issuing = 1;
static long issued;
static uint64_t hist[64][16];
static int watch_left;
static uint64_t fan_last;
static int lasterr;
static uint8_t *value;
static struct sockaddr_in servers[64];
static int nservers;
static volatile sig_atomic_t terminated;

static void on_terminate(int number) { terminated = number; }

static uint64_t now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1000000000ull + t.tv_nsec;
}

static void die(const char *m) {
  perror(m);
  exit(2);
}

static void record_latency(uint64_t ns) {
  uint64_t v = ns ? ns : 1;
  int e = 63 - __builtin_clzll(v);
  int f = e >= 4 ? (v >> (e - 4)) & 15 : 0;
  hist[e][f]++;
}

static double percentile(double p) {
  uint64_t t = 0, n = 0;
  for (int e = 0; e < 64; e++)
    for (int f = 0; f < 16; f++) t += hist[e][f];
  for (int e = 0; e < 64; e++)
    for (int f = 0; f < 16; f++) {
      n += hist[e][f];
      if (n && n >= p * t) return ((double)(16 + f) / 16.0) * (double)(1ull << e) / 1e6;
    }
  return 0;
}

static uint8_t *put_int(uint8_t *p, uint32_t v) {
  v = htonl(v);
  memcpy(p, &v, 4);
  return p + 4;
}

static uint8_t *put_long(uint8_t *p, uint64_t v) {
  p = put_int(p, v >> 32);
  return put_int(p, (uint32_t)v);
}

static uint8_t *put_bytes(uint8_t *p, const void *b, int n) {
  p = put_int(p, n);
  memcpy(p, b, n);
  return p + n;
}

static uint32_t get_int(const uint8_t *p) {
  uint32_t v;
  memcpy(&v, p, 4);
  return ntohl(v);
}

static void read_cpu(double *sec, double *rssmb) {
  *sec = 0;
  *rssmb = 0;
  for (int i = 0; i < npids; i++) {
    char f[64], b[4096];
    snprintf(f, sizeof f, "/proc/%d/stat", pids[i]);
    FILE *h = fopen(f, "r");
    if (!h) continue;
    size_t n = fread(b, 1, sizeof b - 1, h);
    fclose(h);
    b[n] = 0;
    char *q = strrchr(b, ')');
    if (!q) continue;
    unsigned long ut, st;
    long rss;
    if (sscanf(q + 2, "%*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lu %lu %*d %*d %*d %*d %*d %*d %*u %*u %ld", &ut,
               &st, &rss) == 3) {
      *sec += (double)(ut + st) / sysconf(_SC_CLK_TCK);
      *rssmb += rss * (double)sysconf(_SC_PAGESIZE) / 1048576.0;
    }
  }
}

static void flush_session(Session *s) {
  while (s->outoff < s->outlen) {
    ssize_t n = write(s->fd, s->out + s->outoff, s->outlen - s->outoff);
    if (n < 0) {
      if (errno == EAGAIN) break;
      die("write");
    }
    s->outoff += n;
  }
  if (s->outoff == s->outlen) s->outoff = s->outlen = 0;
  int w = s->outlen > s->outoff;
  if (w != s->wantw) {
    struct epoll_event e = {.events = EPOLLIN | (w ? EPOLLOUT : 0), .data.ptr = s};
    epoll_ctl(ep, EPOLL_CTL_MOD, s->fd, &e);
    s->wantw = w;
  }
}

static void send_request(Session *s, int type, const char *path, int watch, int version, int flags) {
  if (s->outlen + vsize + 512 > BUF) return;
  uint8_t *start = s->out + s->outlen, *p = start + 4;
  p = put_int(p, type == OP_PING ? (uint32_t)-2 : ++s->xid);
  p = put_int(p, type);
  if (type != OP_PING) p = put_bytes(p, path, strlen(path));
  switch (type) {
  case OP_GET:
  case OP_EXISTS:
  case OP_CHILDREN: *p++ = watch; break;
  case OP_SET:
    p = put_bytes(p, value, vsize);
    p = put_int(p, version);
    break;
  case OP_DELETE: p = put_int(p, version); break;
  case OP_CREATE:
    p = put_bytes(p, value, vsize);
    p = put_int(p, 1);
    p = put_int(p, 31);
    p = put_bytes(p, "world", 5);
    p = put_bytes(p, "anyone", 6);
    p = put_int(p, flags);
    break;
  }
  put_int(start, p - start - 4);
  s->outlen += p - start;
  if (type != OP_PING) {
    s->sent[s->head++ % RING] = now();
    s->inflight++;
  }
}

static void create_znode(Session *s, const char *path) {
  send_request(s, OP_CREATE, path, 0, 0, 0);
  flush_session(s);
}

static void issue_next(Session *s) {
  char path[256];
  int id = s - sessions;
  if (!issuing) return;
  if (ntotal && !strcmp(op, "create") && issued >= ntotal) return;
  uint32_t q = s->seq++;
  issued++;
  if (!strcmp(op, "create")) {
    snprintf(path, sizeof path, "/%s/%d/c%u", root, id, q);
    send_request(s, OP_CREATE, path, 0, 0, 0);
    return;
  }
  if (!strcmp(op, "delete")) {
    snprintf(path, sizeof path, "/%s/%d/d%u", root, id, q / 2);
    if (q & 1)
      send_request(s, OP_DELETE, path, 0, -1, 0);
    else
      send_request(s, OP_CREATE, path, 0, 0, 0);
    return;
  }
  snprintf(path, sizeof path, "/%s/%d/k%u", root, id, (q * 7919u) % keys);
  if (!strcmp(op, "get"))
    send_request(s, OP_GET, path, 0, 0, 0);
  else if (!strcmp(op, "exists"))
    send_request(s, OP_EXISTS, path, 0, 0, 0);
  else if (!strcmp(op, "set"))
    send_request(s, OP_SET, path, 0, -1, 0);
  else if (!strcmp(op, "mix")) {
    if (q % 10 == 3)
      send_request(s, OP_SET, path, 0, -1, 0);
    else
      send_request(s, OP_GET, path, 0, 0, 0);
  } else if (!strcmp(op, "children")) {
    snprintf(path, sizeof path, "/%s/%d", root, id);
    send_request(s, OP_CHILDREN, path, 0, 0, 0);
  } else {
    fprintf(stderr, "unknown op %s\n", op);
    exit(2);
  }
}

static void on_frame(Session *s, const uint8_t *p, int n, int loop) {
  if (!s->connected) {
    s->connected = 1;
    if (n < 36 || get_int(p + 4) == 0) {
      fprintf(stderr, "the server rejected a session\n");
      exit(2);
    }
    return;
  }
  int32_t xid = get_int(p);
  if (xid == -1) {
    watch_left--;
    fan_last = now();
    return;
  }
  if (xid == -2) return;
  int err = get_int(p + 12);
  if (err) {
    errs++;
    lasterr = err;
  }
  uint64_t t = s->sent[s->tail++ % RING];
  s->inflight--;
  done++;
  if (measuring) {
    measured++;
    record_latency(now() - t);
  }
  if (loop) issue_next(s);
}

static void poll_sessions(int ms, int loop) {
  struct epoll_event ev[256];
  int n = epoll_wait(ep, ev, 256, ms);
  for (int i = 0; i < n; i++) {
    Session *s = ev[i].data.ptr;
    if (ev[i].events & EPOLLIN) {
      for (;;) {
        ssize_t r = read(s->fd, s->in + s->inlen, BUF - s->inlen);
        if (r == 0) {
          fprintf(stderr, "server closed a session\n");
          exit(3);
        }
        if (r < 0) {
          if (errno == EAGAIN) break;
          die("read");
        }
        s->inlen += r;
        int off = 0;
        while (s->inlen - off >= 4) {
          int len = get_int(s->in + off);
          if (s->inlen - off - 4 < len) break;
          on_frame(s, s->in + off + 4, len, loop);
          off += 4 + len;
        }
        memmove(s->in, s->in + off, s->inlen - off);
        s->inlen -= off;
        if (r < 4096) break;
      }
    }
    flush_session(s);
  }
}

static void drain(void) {
  uint64_t end = now() + 60000000000ull;
  for (;;) {
    int any = 0;
    for (int i = 0; i < nsess; i++) any += sessions[i].inflight;
    if (!any) return;
    if (now() > end) {
      fprintf(stderr, "no response in 60 s\n");
      exit(3);
    }
    poll_sessions(50, 0);
  }
}

static void parse_servers(char *list) {
  for (char *h = strtok(list, ","); h; h = strtok(NULL, ",")) {
    char *port = strrchr(h, ':');
    if (port) *port++ = 0;
    if (!port || nservers == 64 || inet_pton(AF_INET, h, &servers[nservers].sin_addr) != 1) {
      fprintf(stderr, "-h takes up to 64 IPv4 addresses with ports, such as 127.0.0.1:2181\n");
      exit(2);
    }
    servers[nservers].sin_family = AF_INET;
    servers[nservers++].sin_port = htons(atoi(port));
  }
}

static int count_connected(void) {
  int n = 0;
  for (int i = 0; i < nsess; i++) n += sessions[i].connected;
  return n;
}

// Returns how long it took, in ms.
static double open_sessions(void) {
  uint64_t t0 = now();
  for (int i = 0; i < nsess; i++) {
    Session *s = &sessions[i];
    s->out = malloc(BUF);
    s->in = malloc(BUF);
    s->fd = socket(AF_INET, SOCK_STREAM, 0);
    int one = 1;
    setsockopt(s->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (connect(s->fd, (void *)&servers[i % nservers], sizeof servers[0])) die("connect");
    uint8_t b[64], *p = b + 4;
    p = put_int(p, 0);
    p = put_long(p, 0);
    p = put_int(p, timeoutms);
    p = put_long(p, 0);
    uint8_t z[16] = {0};
    p = put_bytes(p, z, 16);
    *p++ = 0;
    put_int(b, p - b - 4);
    if (write(s->fd, b, p - b) != p - b) die("write");
    fcntl(s->fd, F_SETFL, O_NONBLOCK);
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = s};
    epoll_ctl(ep, EPOLL_CTL_ADD, s->fd, &e);
    if (i % 200 == 199)
      for (;;) {
        int k = count_connected();
        if (k == i + 1) break;
        poll_sessions(20, 0);
      }
  }
  for (;;) {
    int k = count_connected();
    if (k == nsess) break;
    poll_sessions(50, 0);
    if (now() - t0 > 120000000000ull) {
      fprintf(stderr, "%d of %d sessions in 120 s\n", k, nsess);
      exit(3);
    }
  }
  return (now() - t0) / 1e6;
}

static void hold_sessions(double openms) {
  double cpu0, cpu1, rss;
  read_cpu(&cpu0, &rss);
  uint64_t end = now() + (ntotal ? ntotal : 10) * 1000000000ull;
  uint64_t nextp = 0;
  while (now() < end) {
    if (now() > nextp) {
      for (int i = 0; i < nsess; i++) {
        send_request(&sessions[i], OP_PING, "", 0, 0, 0);
        flush_session(&sessions[i]);
      }
      nextp = now() + timeoutms / 3 * 1000000ull;
    }
    poll_sessions(50, 0);
  }
  read_cpu(&cpu1, &rss);
  printf("{\"op\":\"hold\",\"sessions\":%d,\"open_ms\":%.0f,\"server_rss_mb\":%.1f,\"server_cpu_s\":%.2f}\n", nsess,
         openms, rss, cpu1 - cpu0);
}

static void measure_fanout(void) {
  char path[256];
  snprintf(path, sizeof path, "/%s/fan", root);
  create_znode(&sessions[0], path);
  drain();
  int rounds = ntotal ? ntotal : 20;
  double cpu0, cpu1, rss, sum = 0, max = 0, min = 1e9;
  read_cpu(&cpu0, &rss);
  for (int r = 0; r < rounds; r++) {
    for (int i = 0; i < nsess; i++) {
      send_request(&sessions[i], OP_GET, path, 1, 0, 0);
      flush_session(&sessions[i]);
    }
    drain();
    watch_left = nsess;
    uint64_t w0 = now();
    send_request(&sessions[0], OP_SET, path, 0, -1, 0);
    flush_session(&sessions[0]);
    while (watch_left > 0) {
      poll_sessions(50, 0);
      if (now() - w0 > 30000000000ull) {
        fprintf(stderr, "%d notifications missing after 30 s\n", watch_left);
        exit(3);
      }
    }
    double ms = (fan_last - w0) / 1e6;
    sum += ms;
    if (ms > max) max = ms;
    if (ms < min) min = ms;
    drain();
  }
  read_cpu(&cpu1, &rss);
  printf("{\"op\":\"fanout\",\"watchers\":%d,\"rounds\":%d,\"mean_ms\":%.2f,\"min_ms\":%.2f,\"max_ms\":%.2f,"
         "\"server_cpu_us_per_event\":%.2f}\n",
         nsess, rounds, sum / rounds, min, max, (cpu1 - cpu0) * 1e6 / ((double)rounds * nsess));
}

static void measure_load(void) {
  char path[256];
  for (int i = 0; i < nsess; i++) {
    snprintf(path, sizeof path, "/%s/%d", root, i);
    create_znode(&sessions[i], path);
  }
  drain();
  int setup = strcmp(op, "create") && strcmp(op, "delete");
  if (setup)
    for (int k = 0; k < keys; k++) {
      for (int i = 0; i < nsess; i++) {
        snprintf(path, sizeof path, "/%s/%d/k%d", root, i, k);
        create_znode(&sessions[i], path);
      }
      if (k % 8 == 7) drain();
    }
  drain();
  errs = 0;
  done = 0;
  for (int i = 0; i < nsess; i++) {
    for (int d = 0; d < depth; d++) issue_next(&sessions[i]);
    flush_session(&sessions[i]);
  }
  started = now();
  int counted = ntotal && !strcmp(op, "create");
  if (!counted) signal(SIGTERM, on_terminate);
  uint64_t m0 = 0;
  double cpu0 = 0, cpu1, rss;
  if (counted) {
    warm = 0;
    measuring = 1;
    m0 = now();
    read_cpu(&cpu0, &rss);
  }
  for (;;) {
    poll_sessions(20, 1);
    uint64_t t = now();
    if (counted) {
      if ((long)done >= ntotal) break;
      continue;
    }
    if (!measuring && t - started > warm * 1000000000ull) {
      measuring = 1;
      m0 = t;
      read_cpu(&cpu0, &rss);
    }
    if (measuring && (terminated || t - m0 > secs * 1000000000ull)) break;
  }
  double el = (now() - m0) / 1e9;
  measuring = 0;
  issuing = 0;
  read_cpu(&cpu1, &rss);
  uint64_t n = measured;
  drain();
  printf("{\"op\":\"%s\",\"sessions\":%d,\"depth\":%d,\"value\":%d,\"ops\":%lu,\"seconds\":%.2f,\"ops_per_s\":%.0f,"
         "\"p50_ms\":%.3f,\"p99_ms\":%.3f,\"p999_ms\":%.3f,\"max_ms\":%.3f,\"errors\":%lu,\"last_error\":%d,"
         "\"server_cpu_us_per_op\":%.2f,\"server_rss_mb\":%.1f}\n",
         op, nsess, depth, vsize, n, el, n / el, percentile(0.5), percentile(0.99), percentile(0.999), percentile(1), errs,
         lasterr, n ? (cpu1 - cpu0) * 1e6 / n : 0, rss);
}

int main(int argc, char **argv) {
  char hosts[1024] = "127.0.0.1:2181";
  int c;
  signal(SIGPIPE, SIG_IGN);
  while ((c = getopt(argc, argv, "h:o:c:d:k:s:t:w:p:n:T:R:")) > 0) switch (c) {
    case 'h': snprintf(hosts, sizeof hosts, "%s", optarg); break;
    case 'o': op = optarg; break;
    case 'c': nsess = atoi(optarg); break;
    case 'd': depth = atoi(optarg); break;
    case 'k': keys = atoi(optarg); break;
    case 's': vsize = atoi(optarg); break;
    case 't': secs = atoi(optarg); break;
    case 'w': warm = atoi(optarg); break;
    case 'n': ntotal = atol(optarg); break;
    case 'T': timeoutms = atoi(optarg); break;
    case 'R': root = optarg; break;
    case 'p':
      for (char *q = strtok(optarg, ","); q && npids < 64; q = strtok(NULL, ",")) pids[npids++] = atoi(q);
      break;
    default: return 2;
    }
  if (depth >= RING) depth = RING - 1;
  value = malloc(vsize + 1);
  for (int i = 0; i < vsize; i++) value[i] = 'a' + (i * 31 % 26);
  parse_servers(hosts);
  sessions = calloc(nsess, sizeof *sessions);
  ep = epoll_create1(0);
  double openms = open_sessions();
  if (!strcmp(op, "hold")) {
    hold_sessions(openms);
    return 0;
  }
  char path[256];
  snprintf(path, sizeof path, "/%s", root);
  create_znode(&sessions[0], path);
  drain();
  if (!strcmp(op, "fanout"))
    measure_fanout();
  else
    measure_load();
  return 0;
}
