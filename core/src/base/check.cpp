#include "swarm/check.h"

#include <cstdio>
#include <cstdlib>

#include "base/journal.h"

namespace swarm {

void CheckFailed(const char* condition, const char* belief, const char* file, int line) {
  std::fprintf(stderr, "%s%s:%d: broken invariant: %s (%s)\n", ErrorsGoToJournal() ? "<2>" : "",
               file, line, belief, condition);
  std::abort();
}

}  // namespace swarm
