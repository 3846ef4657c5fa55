// What swarmd asks of jemalloc, which reads this symbol before main; MALLOC_CONF still overrides
// it. An idle manager is to be small: two arenas are enough for the few threads that allocate, and
// jemalloc's own thread gives back what a burst of writes leaves behind, since ours may all be
// asleep. It waits for ten seconds, jemalloc's usual time: with one second, writes that go on take
// the same pages again and again, which costs a sixth of the services with a task that a manager
// can create in a second.
extern "C" {
__attribute__((visibility("default"))) extern const char* malloc_conf;
const char* malloc_conf = "narenas:2,background_thread:true";
}
