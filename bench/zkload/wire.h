// Encodes requests and decodes responses. An invalid response ends the program.
#pragma once
#include <arpa/inet.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
  OP_CREATE = 1, OP_DELETE = 2, OP_EXISTS = 3, OP_GET = 4, OP_SET = 5, OP_CHILDREN = 8, OP_PING = 11, OP_CHECK = 13,
  OP_MULTI = 14, OP_CONNECT = -10, OP_CLOSE = -11,
};
enum { PERSISTENT = 0, EPHEMERAL = 1, SEQUENTIAL = 2 };
enum { NO_NODE = -101, NODE_EXISTS = -110 };
enum { MAX_PATH = 256, SUFFIX_DIGITS = 10 };

typedef struct {
  const uint8_t *next, *end;
} Reader;

// Each value is another part of these random bytes, because a server could skip or compress what repeats. A value of four bytes or
// more begins with its offset instead, so that a reader can verify it.
static uint8_t *random_bytes;
static uint32_t offset_count, next_offset;
static int value_size = 128;
static int uses_json;

__attribute__((noreturn, format(printf, 1, 2))) static void fail(const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  fputs("zkload: ", stderr);
  vfprintf(stderr, format, arguments);
  fputc('\n', stderr);
  exit(1);
}

static uint8_t *put_int(uint8_t *p, uint32_t number) {
  number = htonl(number);
  memcpy(p, &number, 4);
  return p + 4;
}

static uint8_t *put_bytes(uint8_t *p, const void *bytes, int length) {
  return (uint8_t *)memcpy(put_int(p, length), bytes, length) + length;
}

// Records of a service registry: the same keys, with random numbers.
static void fill_with_json(uint8_t *p, size_t left) {
  while (left) {
    char record[256];
    size_t length = snprintf(record, sizeof record,
                             "{\"id\":\"%08lx\",\"address\":\"10.0.%ld.%ld\",\"port\":8080,\"state\":\"%s\",\"shard\":%ld},",
                             random(), random() % 16, random() % 256, random() % 4 ? "active" : "recovering", random() % 1000);
    if (length > left) length = left;
    memcpy(p, record, length);
    p += length;
    left -= length;
  }
}

static void create_values(void) {
  offset_count = 65537 + 16 * value_size;
  random_bytes = malloc(offset_count + value_size);
  for (uint32_t i = 0; i < offset_count + value_size; i++) random_bytes[i] = (uint8_t)random();
  if (uses_json) fill_with_json(random_bytes, offset_count + value_size);
}

static uint8_t *put_value(uint8_t *p) {
  if (value_size < 4) return put_bytes(p, random_bytes, value_size);
  uint8_t *end = put_bytes(p, random_bytes + next_offset, value_size);
  put_int(p + 4, next_offset);
  next_offset = (next_offset + value_size) % offset_count;
  return end;
}

// option: the mode of a create, or whether a read sets a watch.
static uint8_t *put_operation(uint8_t *p, int type, const char *path, int option) {
  p = put_bytes(p, path, strlen(path));
  if (type == OP_CREATE || type == OP_SET) p = put_value(p);
  if (type == OP_SET || type == OP_DELETE || type == OP_CHECK) p = put_int(p, -1);
  if (type == OP_GET || type == OP_EXISTS || type == OP_CHILDREN) *p++ = option;
  if (type == OP_CREATE) {
    p = put_int(put_int(p, 1), 31);
    p = put_bytes(put_bytes(p, "world", 5), "anyone", 6);
    p = put_int(p, option);
  }
  return p;
}

// The type -1 ends a multi.
static uint8_t *put_multi_header(uint8_t *p, int type) {
  p = put_int(p, type);
  *p++ = type == -1;
  return put_int(p, -1);
}

static const uint8_t *take(Reader *reader, int length) {
  if (length < 0 || length > reader->end - reader->next) fail("a response is too short");
  reader->next += length;
  return reader->next - length;
}

static int take_int(Reader *reader) {
  uint32_t number;
  memcpy(&number, take(reader, 4), 4);
  return ntohl(number);
}

// Returns the number at the end of a sequential znode's name or path.
static int take_suffix(Reader *reader) {
  int length = take_int(reader), number = 0;
  take(reader, length - SUFFIX_DIGITS);
  const uint8_t *digits = take(reader, SUFFIX_DIGITS);
  for (int i = 0; i < SUFFIX_DIGITS; i++) {
    if (digits[i] < '0' || digits[i] > '9') fail("a sequential znode has no number");
    number = 10 * number + (digits[i] - '0');
  }
  return number;
}

static void verify_bytes(Reader *reader, const void *expected, int length) {
  if (take_int(reader) != length || memcmp(take(reader, length), expected, length)) fail("a response has the wrong path");
}

static void verify_value(Reader *reader) {
  if (take_int(reader) != value_size) fail("a response has data of the wrong length");
  int prefix = value_size < 4 ? 0 : 4;
  uint32_t offset = prefix ? take_int(reader) : 0;
  if (offset >= offset_count || memcmp(take(reader, value_size - prefix), random_bytes + offset + prefix, value_size - prefix))
    fail("a response has the wrong data");
}

static void verify_stat(Reader *reader) {
  take(reader, 52);
  if (take_int(reader) != value_size) fail("a stat has a wrong data length");
  take(reader, 12);
}

// Verifies the body of a successful response, except of a list of children or a sequential create.
static void verify_result(Reader *reader, int type, const char *path) {
  if (type == OP_CREATE) verify_bytes(reader, path, strlen(path));
  if (type == OP_GET) verify_value(reader);
  if (type == OP_GET || type == OP_SET || type == OP_EXISTS) verify_stat(reader);
}
