// Tests in which cases `swarmctl backup enable` removes the key file that it has just created.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/foreign_texts.h"
#include "fake_manager.h"

namespace swarm::ctl {
namespace {

class BackupKeyTest : public CommandTest {
 protected:
  BackupKeyTest() {
    std::string folder = testing::TempDir() + "swarm-key-XXXXXX";
    key_file_ = std::filesystem::path(mkdtemp(folder.data())) / "key";
    Refuse("GetCoverage", {Code::kFailedPrecondition, "backups are not enabled"});
  }
  ~BackupKeyTest() override { std::filesystem::remove_all(key_file_.parent_path()); }

  bool KeepsKeyAfter(const Status& error) {
    manager_->stream_end = error;
    const Outcome outcome = Run({"backup", "enable", "/srv/backups", "--key-file", key_file_});
    EXPECT_NE(outcome.err.find(error.message()), std::string::npos) << outcome.err;
    return std::filesystem::exists(key_file_);
  }

  std::filesystem::path key_file_;
};

TEST_F(BackupKeyTest, ANewKeyIsRemovedIfTheRepositoryHasAnotherKey) {
  EXPECT_FALSE(KeepsKeyAfter({Code::kFailedPrecondition, "in any words", Cause::kWrongKey}));
}

TEST_F(BackupKeyTest, AnErrorsTextAloneNeverRemovesTheKey) {
  const std::string text = "the key does not open the repository";
  const Code code = Code::kFailedPrecondition;
  EXPECT_TRUE(KeepsKeyAfter({code, text, foreign::CauseOfText(code, text)}));
}

TEST_F(BackupKeyTest, AKeyThatExistedBeforeStays) {
  std::ofstream(key_file_) << "secret\n";
  files_[key_file_] = "secret\n";
  EXPECT_TRUE(KeepsKeyAfter({Code::kFailedPrecondition, "another key", Cause::kWrongKey}));
}

}  // namespace
}  // namespace swarm::ctl
