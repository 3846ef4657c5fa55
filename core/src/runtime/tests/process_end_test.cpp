#include "runtime/process_end.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>

namespace swarm {
namespace {

TEST(EndProcessTest, FlushesOutputAndSkipsExitHandlers) {
  EXPECT_EXIT(
      {
        std::atexit([] { std::abort(); });
        static char buffer[BUFSIZ];
        std::setvbuf(stderr, buffer, _IOFBF, sizeof buffer);
        std::fputs("the last words", stderr);
        EndProcess(3);
      },
      testing::ExitedWithCode(3), "the last words");
}

}  // namespace
}  // namespace swarm
