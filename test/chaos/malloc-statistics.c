// A Node.js addon that returns what glibc's malloc has in use and keeps free, in all arenas
// (mallinfo2(3), glibc 2.33). Node-API has a stable ABI, so the addon needs no headers of Node.js.
#include <malloc.h>

int napi_create_double(void *env, double number, void **result);
int napi_create_object(void *env, void **result);
int napi_set_named_property(void *env, void *object, const char *name, void *value);
int napi_create_function(void *env, const char *name, size_t length, void *(*call)(void *, void *),
                         void *data, void **result);

static void set(void *env, void *object, const char *name, size_t bytes) {
  void *value = NULL;
  napi_create_double(env, bytes, &value);
  napi_set_named_property(env, object, name, value);
}

static void *statistics(void *env, void *call) {
  struct mallinfo2 info = mallinfo2();
  void *result = NULL;
  napi_create_object(env, &result);
  // A large block has a mapping of its own, outside the arenas.
  set(env, result, "usedBytes", info.uordblks + info.hblkhd);
  set(env, result, "freeBytes", info.fordblks);
  return result;
}

void *napi_register_module_v1(void *env, void *exports) {
  void *function = NULL;
  napi_create_function(env, NULL, 0, statistics, NULL, &function);
  return function;
}
