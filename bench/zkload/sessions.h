// Sessions with pipelined requests, on one epoll loop.
#pragma once
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "wire.h"

#define SECOND 1000000000ull
enum { MAX_SERVERS = 64, MAX_SILENT_SECONDS = 60, READ_SIZE = 1 << 16, MAX_POLL_MS = 20 };

typedef struct Worker Worker;
typedef struct {
  int type, error;
  Reader body;
} Response;
typedef void Handler(Worker *worker, Response *response);

typedef struct {
  int type, xid;
  Handler *handler;
  Worker *worker;
} Request;

typedef struct {
  uint8_t *bytes;
  size_t length, capacity;
} Buffer;

typedef struct {
  int id, socket, xid, waits_for_output;
  // A ring of max_requests. The requests from `answered` to `sent` are in flight.
  Request *requests;
  uint64_t sent, answered;
  Buffer input, output;
} Session;

static struct sockaddr_in servers[MAX_SERVERS];
static Session *sessions;
static int server_count, session_count = 10, session_timeout_ms = 30000, max_requests, epoll;
static long requests_in_flight;
static void (*on_event)(Session *session);

static uint64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * SECOND + time.tv_nsec;
}

static uint8_t *reserve(Buffer *buffer, size_t length) {
  if (buffer->length + length > buffer->capacity) {
    buffer->capacity = 2 * (buffer->length + length);
    if (!(buffer->bytes = realloc(buffer->bytes, buffer->capacity))) fail("out of memory");
  }
  return buffer->bytes + buffer->length;
}

static void discard(Buffer *buffer, size_t length) {
  buffer->length -= length;
  memmove(buffer->bytes, buffer->bytes + length, buffer->length);
}

static void flush(Session *session) {
  if (session->output.length) {
    ssize_t written = send(session->socket, session->output.bytes, session->output.length, MSG_NOSIGNAL);
    if (written < 0 && errno != EAGAIN) fail("send: %m");
    if (written > 0) discard(&session->output, written);
  }
  int waits = session->output.length > 0;
  if (waits == session->waits_for_output) return;
  session->waits_for_output = waits;
  epoll_ctl(epoll, EPOLL_CTL_MOD, session->socket, &(struct epoll_event){EPOLLIN | (waits ? EPOLLOUT : 0), {session}});
}

// Returns the place for the body, which can be a multi with two values. end_frame takes its end.
static uint8_t *begin_request(Session *session, int type, Handler *handler, Worker *worker) {
  uint8_t *p = reserve(&session->output, 2 * value_size + 8 * MAX_PATH) + 4;
  if (type == OP_PING) return put_int(put_int(p, -2), type);
  session->xid = session->xid % INT32_MAX + 1;
  session->requests[session->sent++ % max_requests] = (Request){type, session->xid, handler, worker};
  requests_in_flight++;
  return type == OP_CONNECT ? p : put_int(put_int(p, session->xid), type);
}

static void end_frame(Session *session, uint8_t *end) {
  uint8_t *start = session->output.bytes + session->output.length;
  put_int(start, end - start - 4);
  session->output.length += end - start;
}

static void send_request(Session *session, int type, const char *path, int option, Handler *handler, Worker *worker) {
  end_frame(session, put_operation(begin_request(session, type, handler, worker), type, path, option));
}

static void open_session(Session *session, Handler *handler, Worker *worker) {
  session->socket = socket(AF_INET, SOCK_STREAM, 0);
  if (session->socket < 0) fail("socket: %m");
  setsockopt(session->socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  if (connect(session->socket, (void *)&servers[session->id % server_count], sizeof *servers)) fail("connect: %m");
  fcntl(session->socket, F_SETFL, O_NONBLOCK);
  epoll_ctl(epoll, EPOLL_CTL_ADD, session->socket, &(struct epoll_event){EPOLLIN, {session}});
  // Protocol version, last zxid, timeout, session id, password, read-only.
  uint8_t *p = memset(begin_request(session, OP_CONNECT, handler, worker), 0, 45);
  put_int(p + 12, session_timeout_ms);
  put_int(p + 24, 16);
  end_frame(session, p + 45);
  flush(session);
}

static void close_session(Session *session, Handler *handler, Worker *worker) {
  end_frame(session, begin_request(session, OP_CLOSE, handler, worker));
}

// With a reset, because connections in TIME_WAIT would use up the ports.
static void disconnect(Session *session) {
  setsockopt(session->socket, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger));
  close(session->socket);
  session->socket = -1;
  session->input.length = session->output.length = session->waits_for_output = 0;
}

static void expect(const Response *response, int error) {
  if (response->error != error) fail("operation %d returned the code %d instead of %d", response->type, response->error, error);
}

static void expect_success(Worker *worker, Response *response) { expect(response, 0); }

// Returns false if the frame has ended the connection.
static int dispatch(Session *session, Reader frame) {
  int is_expected = session->answered < session->sent, error = 0;
  Request request = session->requests[session->answered % max_requests];
  if (is_expected && request.type == OP_CONNECT) {
    take(&frame, 4);
    if (take_int(&frame) <= 0) fail("the server rejected a session");
  } else {
    int xid = take_int(&frame);
    if (xid == -2) return 1;
    if (xid == -1 && on_event) return on_event(session), 1;
    if (!is_expected || xid != request.xid) fail("the response with xid %d is out of order", xid);
    take(&frame, 8);
    error = take_int(&frame);
  }
  session->answered++;
  requests_in_flight--;
  if (request.type == OP_CLOSE) disconnect(session);
  request.handler(request.worker, &(Response){request.type, error, frame});
  return request.type != OP_CLOSE;
}

static void receive(Session *session) {
  Buffer *input = &session->input;
  ssize_t received = read(session->socket, reserve(input, READ_SIZE), READ_SIZE);
  if (received == 0) fail("the server closed a connection");
  if (received < 0 && errno == EAGAIN) return;
  if (received < 0) fail("read: %m");
  input->length += received;
  Reader rest = {input->bytes, input->bytes + input->length};
  while (rest.end - rest.next >= 4) {
    Reader frame = rest;
    int length = take_int(&frame);
    if (frame.end - frame.next < length) break;
    const uint8_t *start = take(&frame, length);
    rest.next = frame.next;
    if (!dispatch(session, (Reader){start, start + length})) return;
  }
  discard(input, rest.next - input->bytes);
}

static void ping_if_due(void) {
  static uint64_t due;
  if (now() < due) return;
  due = now() + session_timeout_ms / 3 * 1000000ull;
  for (Session *session = sessions; session < sessions + session_count; session++) {
    if (session->socket < 0 || session->answered < session->sent) continue;
    end_frame(session, begin_request(session, OP_PING, NULL, NULL));
    flush(session);
  }
}

static void handle_events(int timeout_ms) {
  struct epoll_event events[256];
  int count = epoll_wait(epoll, events, 256, timeout_ms);
  for (int i = 0; i < count; i++) {
    if (events[i].events & ~EPOLLOUT) receive(events[i].data.ptr);
    flush(events[i].data.ptr);
  }
  ping_if_due();
}

static void poll_sessions(void) { handle_events(MAX_POLL_MS); }

// The timeout of epoll_wait has whole milliseconds, which would delay planned requests.
static void poll_sessions_until(uint64_t end) {
  uint64_t time = now(), wait = end > time ? end - time : 0, max_wait = MAX_POLL_MS * 1000000ull;
  struct timespec timeout = {0, wait < max_wait ? wait : max_wait};
  ppoll(&(struct pollfd){epoll, POLLIN}, 1, &timeout, NULL);
  handle_events(0);
}

// Sends what is buffered, and runs until the counter is zero.
static void wait_for_zero(const long *counter, const char *things) {
  for (int i = 0; i < session_count; i++) flush(&sessions[i]);
  for (uint64_t end = now() + MAX_SILENT_SECONDS * SECOND; *counter > 0; poll_sessions())
    if (now() > end) fail("%ld %s are missing after %d s", *counter, things, MAX_SILENT_SECONDS);
}

static void drain(void) { wait_for_zero(&requests_in_flight, "responses"); }

static void open_sessions(int requests_per_session) {
  max_requests = requests_per_session;
  epoll = epoll_create1(0);
  sessions = calloc(session_count, sizeof *sessions);
  for (int i = 0; i < session_count; i++)
    sessions[i] = (Session){.id = i, .socket = -1, .requests = calloc(max_requests, sizeof(Request))};
  for (int i = 0; i < session_count; i++) {
    open_session(&sessions[i], expect_success, NULL);
    if (i % 200 == 199) drain();
  }
  drain();
}

// Otherwise they would expire during a later measurement.
static void close_sessions(void) {
  for (int i = 0; i < session_count; i++)
    if (sessions[i].socket >= 0) close_session(&sessions[i], expect_success, NULL);
  drain();
}
