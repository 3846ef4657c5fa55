#include "mount_options/tmpfs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace swarm::mount_options {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(TmpfsOptionsTest, ReadsWhatDockersManagersStore) {
  EXPECT_THAT(ParseTmpfsOptions("null"), IsEmpty());
  EXPECT_THAT(ParseTmpfsOptions("[]"), IsEmpty());
  EXPECT_THAT(ParseTmpfsOptions(R"([["exec"]])"), ElementsAre("exec"));
  EXPECT_THAT(ParseTmpfsOptions(R"([["noexec"],["uid","1000"]])"),
              ElementsAre("noexec", "uid=1000"));
}

TEST(TmpfsOptionsTest, ReadsPlainText) {
  EXPECT_THAT(ParseTmpfsOptions(""), IsEmpty());
  EXPECT_THAT(ParseTmpfsOptions("exec"), ElementsAre("exec"));
  EXPECT_THAT(ParseTmpfsOptions("exec,uid=1000,"), ElementsAre("exec", "uid=1000"));
}

TEST(TmpfsOptionsTest, TreatsMalformedJsonAsPlainText) {
  EXPECT_THAT(ParseTmpfsOptions(R"([["exec"])"), ElementsAre(R"([["exec"])"));
  EXPECT_THAT(ParseTmpfsOptions("[[1]]"), ElementsAre("[[1]]"));
  EXPECT_THAT(ParseTmpfsOptions(R"([[]])"), ElementsAre("[[]]"));
}

}  // namespace
}  // namespace swarm::mount_options
