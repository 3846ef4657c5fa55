// For swarmd and swarmctl, only in a build with ThreadSanitizer.
//
// It symbolizes a report before it compares it with the suppressions, and the node stands still for
// seconds meanwhile, so a group of managers loses its leader. Our suppressions name libraries and
// need no symbols. `addr2line -Cfe FILE OFFSET` explains a frame, and TSAN_OPTIONS=symbolize=1 all.
extern "C" __attribute__((visibility("default"))) const char* __tsan_default_options() {
  return "symbolize=0";
}
