// zkload: a load generator for the ZooKeeper protocol. One thread with epoll and pipelined requests keeps its own CPU use low.
//
//   gcc -O2 -o zkload bench/zkload.c
//   ./zkload -h 127.0.0.1:2181 -o set -c 50 -d 16 -t 10 -p SERVER_PID
//
//   -h IP:PORT[,IP:PORT...]  servers (IPv4); sessions are spread over them in turn
//   -o LOAD   get | exists | children | set | mix | create | delete | missing | duplicate | multi | locks | handoff | queue |
//             register | fanout | hold. README.md describes them
//   -c N      sessions (default 10)            -d N   operations in flight per session (default 16)
//   -k N      keys per session (default 100)   -s N   value size in bytes (default 128)
//   -j        values are pieces of JSON, which can be compressed, instead of random bytes
//   -e        the keys exist, because an earlier run with the same -R, -c, -k and -s has created them
//   -l N      handoff: locks over which the sessions are spread (default 1)
//   -t SEC    measured seconds (default 10)    -w SEC warm-up seconds (default 3)
//   -p PID[,PID...]  server processes: their CPU time per operation and RSS are printed
//   -r N      operations per second in all, at random times and in random sessions, whatever the responses do. A latency counts
//             from the planned time, also if the operation had to wait because a session had -d operations in flight
//   -n N      operations in all, instead of -t and -w;  fanout: rounds;  hold: seconds to hold
//   -T MS     session timeout asked for (default 30000)
//   -R NAME   root znode of this run (default zkload)
//
// It prints "running" when the load begins, and the result as one JSON object in the last line. An unexpected response ends it
// with the exit code 1 and without a result. SIGTERM ends the measured seconds early.
#define _GNU_SOURCE
#include <signal.h>
#include <sys/prctl.h>

#include "zkload/loads.h"
#include "zkload/plan.h"

// A latency is counted in one of 2^FRACTION_BITS buckets between two powers of two.
enum { FRACTION_BITS = 8, FRACTIONS = 1 << FRACTION_BITS, MAX_PROCESSES = 64 };

typedef struct {
  double cpu_seconds, resident_mb;
} Usage;

static const Load *load;
static double seconds = 10, warm_up_seconds = 3, rate;
static long count_option, begun, completed, measured, busy_workers, missing_events;
static int is_measuring, is_stopping, processes[MAX_PROCESSES], process_count;
static uint64_t latencies[64 * FRACTIONS], latency_sum, last_completion;
// With -r: when the load began, and the index of the next operation of the plan.
static uint64_t plan_start;
static long next_planned;
static volatile sig_atomic_t is_terminated;

static void on_terminate(int number) { is_terminated = 1; }

static void record_latency(uint64_t nanoseconds) {
  latency_sum += nanoseconds;
  if (nanoseconds < FRACTIONS) nanoseconds = FRACTIONS;
  int exponent = 63 - __builtin_clzll(nanoseconds) - FRACTION_BITS;
  latencies[exponent * FRACTIONS + (nanoseconds >> exponent) - FRACTIONS]++;
  measured++;
}

static double percentile_ms(double fraction) {
  uint64_t count = 0;
  int bucket = 0;
  while ((count += latencies[bucket]) < fraction * measured) bucket++;
  return (FRACTIONS + bucket % FRACTIONS + 0.5) * (1ull << bucket / FRACTIONS) / 1e6;
}

static Usage read_usage(void) {
  Usage usage = {0};
  for (int i = 0; i < process_count; i++) {
    char path[64];
    long user, system, pages;
    snprintf(path, sizeof path, "/proc/%d/stat", processes[i]);
    FILE *file = fopen(path, "r");
    if (!file) continue;
    if (fscanf(file, "%*[^)]) %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %ld %ld %*s %*s %*s %*s %*s %*s %*s %*s %ld", &user,
               &system, &pages) == 3) {
      usage.cpu_seconds += (double)(user + system) / sysconf(_SC_CLK_TCK);
      usage.resident_mb += (double)pages * sysconf(_SC_PAGESIZE) / (1 << 20);
    }
    fclose(file);
  }
  return usage;
}

static void announce_start(void) {
  puts("running");
  fflush(stdout);
}

static void begin(Worker *worker, uint64_t time) {
  if (is_stopping || (count_option && begun == count_option)) return;
  begun++;
  busy_workers++;
  worker->is_busy = 1;
  worker->began = time;
  load->begin(worker);
}

static void complete(Worker *worker) {
  last_completion = now();
  completed++;
  busy_workers--;
  worker->is_busy = 0;
  if (rate) {
    // Also if it completes after the measured seconds, because the last stall would otherwise be missing.
    if (worker->began >= plan_start + warm_up_seconds * SECOND) record_latency(last_completion - worker->began);
    return;
  }
  if (is_measuring) record_latency(last_completion - worker->began);
  begin(worker, last_completion);
}

static void verify_progress(void) {
  if (now() - last_completion > MAX_SILENT_SECONDS * SECOND) fail("no operation has completed in %d s", MAX_SILENT_SECONDS);
}

static void run_workers_for(double length) {
  for (uint64_t start = now(); busy_workers && !is_terminated && now() - start < length * SECOND;) {
    poll_sessions();
    verify_progress();
  }
}

static Worker *find_free_worker(int session) {
  for (Worker *worker = &workers[session * depth]; worker < &workers[(session + 1) * depth]; worker++)
    if (!worker->is_busy) return worker;
  return NULL;
}

// Begins each operation that is planned before this second of the load, however late that is.
static void run_plan_until(double second) {
  uint64_t end = plan_start + second * SECOND;
  while (!is_terminated) {
    uint64_t due = next_planned < plan_length ? plan_start + plan[next_planned].nanoseconds : end;
    if (due >= end && now() >= end) return;
    if (!busy_workers) last_completion = now();
    verify_progress();
    poll_sessions_until(due < end ? due : end);
    if (due >= end || now() < due) continue;
    Worker *worker = find_free_worker(plan[next_planned].session);
    if (!worker) {
      poll_sessions();
      continue;
    }
    next_planned++;
    begin(worker, due);
    flush(worker->session);
  }
}

static void warm_up(void) {
  if (rate) {
    extend_plan(rate, 0, warm_up_seconds);
    extend_plan(rate, warm_up_seconds, seconds);
    // By default, Linux ends a wait up to 50 us late.
    prctl(PR_SET_TIMERSLACK, 1);
    plan_start = last_completion = now();
    run_plan_until(warm_up_seconds);
    return;
  }
  last_completion = now();
  for (int i = 0; i < session_count * depth; i++) begin(&workers[i], now());
  for (int i = 0; i < session_count; i++) flush(&sessions[i]);
  if (!count_option) run_workers_for(warm_up_seconds);
}

static void measure_load(void) {
  load->prepare();
  drain();
  announce_start();
  if (!count_option) signal(SIGTERM, on_terminate);
  warm_up();
  Usage before = read_usage();
  uint64_t start = now();
  is_measuring = 1;
  if (rate)
    run_plan_until(warm_up_seconds + seconds);
  else
    run_workers_for(count_option ? 1e9 : seconds);
  double elapsed = (double)(now() - start) / SECOND;
  Usage after = read_usage();
  is_measuring = 0;
  is_stopping = 1;
  wait_for_zero(&busy_workers, "operations");
  if (load->finish) load->finish();
  drain();
  close_sessions();
  if (!measured) fail("no operation has completed in the measured time");
  printf("{\"op\":\"%s\",\"sessions\":%d,\"depth\":%d,\"value\":%d,\"ops\":%ld,\"all_ops\":%ld,\"seconds\":%.2f,\"ops_per_s\":%.1f,"
         "\"mean_ms\":%.4f,\"p50_ms\":%.4f,\"p99_ms\":%.4f,\"p999_ms\":%.4f,\"max_ms\":%.3f,"
         "\"server_cpu_us_per_op\":%.4f,\"server_rss_mb\":%.1f}\n",
         load->name, session_count, depth, value_size, measured, completed, elapsed, measured / elapsed,
         latency_sum / 1e6 / measured, percentile_ms(0.5), percentile_ms(0.99), percentile_ms(0.999), percentile_ms(1),
         (after.cpu_seconds - before.cpu_seconds) * 1e6 / measured, after.resident_mb);
}

static void count_event(Session *session) {
  if (--missing_events < 0) fail("a watch has fired twice");
  last_completion = now();
}

static void measure_fanout(void) {
  create_for_each_session("/fan", 0);
  drain();
  announce_start();
  on_event = count_event;
  int rounds = count_option ? count_option : 20;
  double sum = 0, min = 1e9, max = 0;
  Usage before = read_usage();
  for (int round = 0; round < rounds; round++) {
    for (int i = 0; i < session_count; i++) request(&workers[i * depth], OP_GET, 1, expect_success);
    drain();
    missing_events = session_count;
    uint64_t start = now();
    request(workers, OP_SET, 0, expect_success);
    wait_for_zero(&missing_events, "events");
    double milliseconds = (last_completion - start) / 1e6;
    sum += milliseconds;
    if (milliseconds < min) min = milliseconds;
    if (milliseconds > max) max = milliseconds;
    drain();
  }
  double cpu_seconds = read_usage().cpu_seconds - before.cpu_seconds;
  close_sessions();
  printf("{\"op\":\"fanout\",\"watchers\":%d,\"rounds\":%d,\"mean_ms\":%.2f,\"min_ms\":%.2f,\"max_ms\":%.2f,"
         "\"server_cpu_us_per_event\":%.2f}\n", session_count, rounds, sum / rounds, min, max,
         cpu_seconds * 1e6 / rounds / session_count);
}

static void hold_sessions(double open_ms) {
  announce_start();
  Usage before = read_usage();
  for (uint64_t end = now() + (count_option ? count_option : 10) * SECOND; now() < end;) poll_sessions();
  Usage after = read_usage();
  close_sessions();
  printf("{\"op\":\"hold\",\"sessions\":%d,\"open_ms\":%.0f,\"server_rss_mb\":%.1f,\"server_cpu_s\":%.2f}\n", session_count,
         open_ms, after.resident_mb, after.cpu_seconds - before.cpu_seconds);
}

static void parse_servers(char *list) {
  for (char *host = strtok(list, ","); host; host = strtok(NULL, ",")) {
    char *port = strrchr(host, ':');
    if (port) *port++ = 0;
    if (!port || server_count == MAX_SERVERS || inet_pton(AF_INET, host, &servers[server_count].sin_addr) != 1)
      fail("-h takes up to %d IPv4 addresses with ports, such as 127.0.0.1:2181", MAX_SERVERS);
    servers[server_count].sin_family = AF_INET;
    servers[server_count++].sin_port = htons(atoi(port));
  }
  if (!server_count) fail("-h needs a server");
}

// Returns the name of the load.
static const char *parse_options(int count, char **arguments) {
  const char *name = "get", *hosts = "127.0.0.1:2181";
  for (int option; (option = getopt(count, arguments, "h:o:c:d:k:s:t:w:p:r:n:T:R:l:je")) > 0;) switch (option) {
    case 'h': hosts = optarg; break;
    case 'o': name = optarg; break;
    case 'c': session_count = atoi(optarg); break;
    case 'd': depth = atoi(optarg); break;
    case 'k': key_count = atoi(optarg); break;
    case 'j': uses_json = 1; break;
    case 'e': keys_exist = 1; break;
    case 'l': shared_lock_count = atoi(optarg); break;
    case 's': value_size = atoi(optarg); break;
    case 't': seconds = atof(optarg); break;
    case 'w': warm_up_seconds = atof(optarg); break;
    case 'r':
      rate = atof(optarg);
      if (!(rate > 0)) fail("-r must be a positive number");
      break;
    case 'n': count_option = atol(optarg); break;
    case 'T': session_timeout_ms = atoi(optarg); break;
    case 'R': root = optarg; break;
    case 'p':
      for (char *id = strtok(optarg, ","); id && process_count < MAX_PROCESSES; id = strtok(NULL, ","))
        processes[process_count++] = atoi(id);
      break;
    default: exit(2);
    }
  if (session_count < 1 || depth < 1 || key_count < 1 || shared_lock_count < 1) fail("-c, -d, -k and -l must be at least 1");
  if (value_size < 0 || count_option < 0) fail("-s and -n must not be negative");
  if (strlen(root) > MAX_PATH / 2) fail("-R has more than %d characters", MAX_PATH / 2);
  parse_servers(strdup(hosts));
  for (size_t i = 0; i < sizeof loads / sizeof *loads; i++)
    if (!strcmp(name, loads[i].name)) load = &loads[i];
  if (!load && strcmp(name, "fanout") && strcmp(name, "hold")) fail("unknown load %s", name);
  if (rate && (!load || count_option)) fail("-r cannot be combined with -n, fanout or hold");
  if (rate && !(seconds > 0 && warm_up_seconds >= 0)) fail("-r needs a positive -t, and -w must not be negative");
  if (!load || load->needs_depth_one) depth = 1;
  return name;
}

int main(int count, char **arguments) {
  const char *name = parse_options(count, arguments);
  create_values();
  uint64_t start = now();
  // The preparation has up to 17 requests in flight.
  open_sessions(2 * depth + 17);
  if (!strcmp(name, "hold")) {
    hold_sessions((now() - start) / 1e6);
    return 0;
  }
  operation_counts = calloc(session_count, sizeof *operation_counts);
  workers = calloc(session_count * depth, sizeof *workers);
  for (int i = 0; i < session_count * depth; i++) workers[i] = (Worker){.session = &sessions[i / depth], .id = i};
  SET_PATH(workers, "");
  ensure_znode(workers);
  drain();
  if (load)
    measure_load();
  else
    measure_fanout();
}
