// The loads. A worker runs one operation after the other, and has at most two requests in flight. An operation is a chain of
// handlers, each of which verifies a response and sends the next request.
#pragma once
#include "sessions.h"

struct Worker {
  Session *session;
  int id, is_busy;
  uint64_t began;
  char path[MAX_PATH];
  // The number of its sequential znode.
  int number;
  // queue: the sorted numbers of the items that it has listed, and the index of the one that it tries to take.
  int *items, item_count, item;
};

typedef struct {
  const char *name;
  void (*begin)(Worker *worker);
  void (*prepare)(void);
  // Runs after the last operation. May be null.
  void (*finish)(void);
  int needs_depth_one;
} Load;

static const char *root = "zkload";
static int depth = 16, key_count = 100, keys_exist, shared_lock_count = 1;
static Worker *workers;
// For each session, the number of operations that it has begun.
static uint32_t *operation_counts;

static void complete(Worker *worker);

#define SET_PATH(worker, format, ...) snprintf((worker)->path, MAX_PATH, "/%s" format, root, ##__VA_ARGS__)

static void request(Worker *worker, int type, int option, Handler *handler) {
  send_request(worker->session, type, worker->path, option, handler, worker);
}

static uint32_t next_number(Worker *worker) { return operation_counts[worker->session->id]++; }

static void verify_and_complete(Worker *worker, Response *response) {
  expect(response, 0);
  verify_result(&response->body, response->type, worker->path);
  complete(worker);
}

// Preparation

static void expect_znode(Worker *worker, Response *response) {
  if (response->error != NODE_EXISTS) expect(response, 0);
}

// With the same session that uses the znode later, since another server may not have applied the create yet.
static void ensure_znode(Worker *worker) { request(worker, OP_CREATE, PERSISTENT, expect_znode); }

static void create_for_each_session(const char *format, int number) {
  for (int i = 0; i < session_count; i++) {
    Worker *worker = &workers[i * depth];
    int length = SET_PATH(worker, "");
    snprintf(worker->path + length, MAX_PATH - length, format, i, number);
    ensure_znode(worker);
  }
}

static void create_parents(void) { create_for_each_session("/%d", 0); }

static void create_keys(void) {
  if (keys_exist) return;
  create_parents();
  for (int key = 0; key < key_count; key++) {
    create_for_each_session("/%d/k%d", key);
    if (key % 16 == 15) drain();
  }
}

// Single requests

static uint32_t choose_key(Worker *worker) {
  uint32_t number = next_number(worker);
  SET_PATH(worker, "/%d/k%u", worker->session->id, number * 7919u % key_count);
  return number;
}

static void request_key(Worker *worker, int type, Handler *handler) {
  choose_key(worker);
  request(worker, type, 0, handler);
}

static void begin_get(Worker *worker) { request_key(worker, OP_GET, verify_and_complete); }

static void begin_exists(Worker *worker) { request_key(worker, OP_EXISTS, verify_and_complete); }

static void begin_set(Worker *worker) { request_key(worker, OP_SET, verify_and_complete); }

static void begin_mix(Worker *worker) { request(worker, choose_key(worker) % 10 == 3 ? OP_SET : OP_GET, 0, verify_and_complete); }

static void begin_create(Worker *worker) {
  SET_PATH(worker, "/%d/c%u", worker->session->id, next_number(worker));
  request(worker, OP_CREATE, PERSISTENT, verify_and_complete);
}

// Creates and deletes alternate, and each counts. The server processes the requests of a session in order.
static void begin_delete(Worker *worker) {
  uint32_t number = next_number(worker);
  SET_PATH(worker, "/%d/d%u", worker->session->id, number / 2);
  request(worker, number % 2 ? OP_DELETE : OP_CREATE, PERSISTENT, verify_and_complete);
}

static void delete_remainders(void) {
  for (int i = 0; i < session_count; i++) {
    Worker *worker = &workers[i * depth];
    SET_PATH(worker, "/%d/d%u", i, operation_counts[i] / 2);
    if (operation_counts[i] % 2) request(worker, OP_DELETE, 0, expect_success);
  }
}

static void on_children(Worker *worker, Response *response) {
  expect(response, 0);
  if (take_int(&response->body) < key_count) fail("%s has too few children", worker->path);
  complete(worker);
}

static void begin_children(Worker *worker) {
  SET_PATH(worker, "/%d", worker->session->id);
  request(worker, OP_CHILDREN, 0, on_children);
}

static void on_rejection(Worker *worker, Response *response) {
  expect(response, response->type == OP_CREATE ? NODE_EXISTS : NO_NODE);
  complete(worker);
}

static void begin_missing(Worker *worker) {
  SET_PATH(worker, "/%d/m%u", worker->session->id, next_number(worker));
  request(worker, OP_GET, 0, on_rejection);
}

static void begin_duplicate(Worker *worker) { request_key(worker, OP_CREATE, on_rejection); }

// multi: checks the parent, and creates, sets and deletes a znode.

static const int multi_types[] = {OP_CHECK, OP_CREATE, OP_SET, OP_DELETE, -1};

static void on_multi(Worker *worker, Response *response) {
  expect(response, 0);
  for (size_t i = 0; i < sizeof multi_types / sizeof *multi_types; i++) {
    if (take_int(&response->body) != multi_types[i]) fail("a multi has failed");
    take(&response->body, 5);
    verify_result(&response->body, multi_types[i], worker->path);
  }
  complete(worker);
}

static void begin_multi(Worker *worker) {
  uint8_t *p = begin_request(worker->session, OP_MULTI, on_multi, worker);
  SET_PATH(worker, "/%d", worker->session->id);
  p = put_operation(put_multi_header(p, OP_CHECK), OP_CHECK, worker->path, 0);
  SET_PATH(worker, "/%d/t%u", worker->session->id, next_number(worker));
  for (const int *type = multi_types + 1; *type != -1; type++)
    p = put_operation(put_multi_header(p, *type), *type, worker->path, PERSISTENT);
  end_frame(worker->session, put_multi_header(p, -1));
}

// locks and handoff: ZooKeeper's lock recipe, with a lock for each worker or with shared locks.

static int is_lock_shared;
// For each lock, the lowest number that its next holder may have.
static int *next_holders;

static int lock_of(Worker *worker) { return is_lock_shared ? worker->id % shared_lock_count : worker->id; }

static void list_contenders(Worker *worker);

static void on_predecessor(Worker *worker, Response *response) {
  if (response->error == NO_NODE)
    list_contenders(worker);
  else
    expect(response, 0);
}

static void on_contenders(Worker *worker, Response *response) {
  expect(response, 0);
  int predecessor = -1, is_listed = 0;
  for (int count = take_int(&response->body); count > 0; count--) {
    int number = take_suffix(&response->body);
    is_listed |= number == worker->number;
    if (number < worker->number && number > predecessor) predecessor = number;
  }
  if (!is_listed) fail("%s does not list a znode that the session has created", worker->path);
  if (predecessor >= 0) {
    if (!is_lock_shared) fail("%s lists a znode that the session has deleted", worker->path);
    SET_PATH(worker, "/l%d/n%010d", lock_of(worker), predecessor);
    request(worker, OP_GET, 1, on_predecessor);
    return;
  }
  if (worker->number < next_holders[lock_of(worker)]) fail("the lock %s was acquired out of order", worker->path);
  next_holders[lock_of(worker)] = worker->number + 1;
  SET_PATH(worker, "/l%d/n%010d", lock_of(worker), worker->number);
  request(worker, OP_DELETE, 0, verify_and_complete);
}

static void list_contenders(Worker *worker) {
  SET_PATH(worker, "/l%d", lock_of(worker));
  request(worker, OP_CHILDREN, 0, on_contenders);
}

static void on_contender_created(Worker *worker, Response *response) {
  expect(response, 0);
  worker->number = take_suffix(&response->body);
}

// Like the .NET client, it does not wait between the two requests. That puts reads between the writes of a session.
static void begin_lock(Worker *worker) {
  SET_PATH(worker, "/l%d/n", lock_of(worker));
  request(worker, OP_CREATE, EPHEMERAL | SEQUENTIAL, on_contender_created);
  list_contenders(worker);
}

static void create_locks(void) {
  next_holders = calloc(session_count * depth, sizeof *next_holders);
  for (Worker *worker = workers; worker < workers + session_count * depth; worker++) {
    SET_PATH(worker, "/l%d", lock_of(worker));
    ensure_znode(worker);
  }
}

static void on_predecessor_deleted(Session *session) { list_contenders(&workers[session->id]); }

static void create_shared_lock(void) {
  is_lock_shared = 1;
  on_event = on_predecessor_deleted;
  create_locks();
}

// queue: ZooKeeper's queue recipe. A worker adds an item and then takes the oldest, so it never finds the queue empty.

// The sums of the items' numbers are equal at the end if each item was taken once.
static uint64_t added_sum, taken_sum;

static void try_item(Worker *worker);

static void on_item(Worker *worker, Response *response) {
  if (response->error == NO_NODE) {
    worker->item++;
    try_item(worker);
    return;
  }
  expect(response, 0);
  verify_result(&response->body, response->type, worker->path);
  if (response->type == OP_GET) {
    request(worker, OP_DELETE, 0, on_item);
    return;
  }
  taken_sum += worker->items[worker->item];
  complete(worker);
}

static int compare_numbers(const void *left, const void *right) { return *(const int *)left - *(const int *)right; }

static void on_items(Worker *worker, Response *response) {
  expect(response, 0);
  int count = take_int(&response->body);
  if (count < 1 || count > session_count * depth) fail("the queue has %d items", count);
  worker->items = realloc(worker->items, count * sizeof *worker->items);
  for (int i = 0; i < count; i++) worker->items[i] = take_suffix(&response->body);
  qsort(worker->items, count, sizeof *worker->items, compare_numbers);
  worker->item_count = count;
  worker->item = 0;
  try_item(worker);
}

static void try_item(Worker *worker) {
  if (worker->item < worker->item_count) {
    SET_PATH(worker, "/queue/n%010d", worker->items[worker->item]);
    request(worker, OP_GET, 0, on_item);
  } else {
    SET_PATH(worker, "/queue");
    request(worker, OP_CHILDREN, 0, on_items);
  }
}

static void on_item_added(Worker *worker, Response *response) {
  expect(response, 0);
  added_sum += take_suffix(&response->body);
  worker->item_count = 0;
  try_item(worker);
}

static void begin_queue(Worker *worker) {
  SET_PATH(worker, "/queue/n");
  request(worker, OP_CREATE, SEQUENTIAL, on_item_added);
}

static void create_queue(void) { create_for_each_session("/queue", 0); }

static void verify_queue(void) {
  if (added_sum != taken_sum) fail("an item of the queue was taken twice");
}

// register: a new session creates an ephemeral znode and closes. The next create fails if the close has not deleted the znode.

static void on_registered(Worker *worker, Response *response) {
  expect(response, 0);
  verify_result(&response->body, OP_CREATE, worker->path);
  close_session(worker->session, verify_and_complete, worker);
}

static void on_opened(Worker *worker, Response *response) {
  SET_PATH(worker, "/members/%d", worker->id);
  request(worker, OP_CREATE, EPHEMERAL, on_registered);
}

static void begin_register(Worker *worker) { open_session(worker->session, on_opened, worker); }

static void create_registry(void) {
  create_for_each_session("/members", 0);
  drain();
  close_sessions();
}

static const Load loads[] = {
  {"get", begin_get, create_keys},
  {"exists", begin_exists, create_keys},
  {"children", begin_children, create_keys},
  {"set", begin_set, create_keys},
  {"mix", begin_mix, create_keys},
  {"create", begin_create, create_parents},
  {"delete", begin_delete, create_parents, delete_remainders},
  {"missing", begin_missing, create_parents},
  {"duplicate", begin_duplicate, create_keys},
  {"multi", begin_multi, create_parents},
  {"locks", begin_lock, create_locks},
  {"handoff", begin_lock, create_shared_lock, .needs_depth_one = 1},
  {"queue", begin_queue, create_queue, verify_queue},
  {"register", begin_register, create_registry, .needs_depth_one = 1},
};
