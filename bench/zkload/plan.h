// The times of independent operations. They are the same in each run, so the sides of a comparison get the same bursts.
#pragma once
#include "sessions.h"

enum { MAX_PLANNED = 50000000 };

typedef struct {
  // Since the start of the load.
  uint64_t nanoseconds;
  int session;
} Planned;

static Planned *plan;
static long plan_length;

static int compare_times(const void *left, const void *right) {
  uint64_t first = ((const Planned *)left)->nanoseconds, second = ((const Planned *)right)->nanoseconds;
  return (first > second) - (first < second);
}

// Sorted uniform times have the gaps of a Poisson process, but an exact count.
static void extend_plan(double rate, double start_seconds, double seconds) {
  static unsigned short seed[3] = {1, 2, 3};
  if (plan_length + rate * seconds > MAX_PLANNED) fail("-r, -w and -t give more than %d operations", MAX_PLANNED);
  long count = rate * seconds;
  if (!count) return;
  if (!(plan = realloc(plan, (plan_length + count) * sizeof *plan))) fail("out of memory");
  Planned *added = plan + plan_length;
  for (long i = 0; i < count; i++) {
    added[i].nanoseconds = (start_seconds + erand48(seed) * seconds) * SECOND;
    added[i].session = erand48(seed) * session_count;
  }
  qsort(added, count, sizeof *added, compare_times);
  plan_length += count;
}
