#include "backup/backup_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>

namespace swarm::backup {
namespace {

using testing::HasSubstr;

class BackupFileTest : public testing::Test {
 protected:
  BackupFileTest() {
    Encoder encoder(key_);
    swarmd::v1::BackupPiece piece;
    piece.mutable_header()->set_cluster_id("cluster");
    file_ = encoder.Encode(piece);
    piece.Clear();
    piece.set_data("a secret ");
    file_ += encoder.Encode(piece);
    piece.set_data("and another");
    piece.set_last(true);
    file_ += encoder.Encode(piece);
  }

  static Result<Contents> Read(std::string_view rest, const Key& key) {
    const auto read = [&rest](std::size_t size) -> Result<std::string> {
      std::string bytes(rest.substr(0, size));
      rest.remove_prefix(bytes.size());
      return bytes;
    };
    return Decode(read, [&key]() -> Result<Key> { return key; });
  }

  const Key key_ = NewKey();
  std::string file_;
};

TEST_F(BackupFileTest, RoundTripsAndContainsNoPlaintext) {
  const auto contents = Read(file_, key_);
  ASSERT_TRUE(contents.ok()) << contents.status();
  EXPECT_EQ(contents->header.cluster_id(), "cluster");
  EXPECT_EQ(contents->store, "a secret and another");
  EXPECT_THAT(file_, testing::Not(testing::AnyOf(HasSubstr("secret"), HasSubstr("cluster"))));
}

TEST_F(BackupFileTest, EveryShorterFileIsIncomplete) {
  for (std::size_t size = 0; size < file_.size(); ++size)
    EXPECT_THAT(Read(file_.substr(0, size), key_).status().message(), HasSubstr("incomplete"));
  EXPECT_THAT(Read(file_ + "x", key_).status().message(), HasSubstr("after its end"));
}

TEST_F(BackupFileTest, EveryFlippedBitIsRefused) {
  for (std::size_t bit = 0; bit < file_.size() * 8; ++bit) {
    std::string changed = file_;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ 1 << bit % 8);
    EXPECT_FALSE(Read(changed, key_).ok()) << bit;
  }
}

TEST_F(BackupFileTest, RandomSplicesAreRefused) {
  std::mt19937 random(1);
  for (int round = 0; round < 5'000; ++round) {
    std::string changed = file_;
    const std::string part = file_.substr(random() % file_.size(), random() % 64);
    const std::size_t at = random() % file_.size();
    changed.replace(at, random() % 64, part);
    EXPECT_EQ(Read(changed, key_).ok(), changed == file_) << round;
  }
}

TEST_F(BackupFileTest, ErrorsExplainAWrongKeyOrFormat) {
  EXPECT_THAT(Read(file_, NewKey()).status().message(), HasSubstr("another key"));
  EXPECT_THAT(Read("\x1f\x8b a tar archive", key_).status().message(), HasSubstr("not a backup"));
  EXPECT_THAT(Read("swarmd backup 2\n", key_).status().message(), HasSubstr("later release"));
}

TEST_F(BackupFileTest, KeysAreFoundInFilesAsPeopleSaveThem) {
  const std::string text = "key: \"" + FormatKey(key_) + "\"\r\n";
  std::string utf16 = "\xff\xfe";
  for (const char c : text) utf16 += std::string{c, '\0'};
  EXPECT_EQ(ParseKey(text, "f").value(), key_);
  EXPECT_EQ(ParseKey(utf16, "f").value(), key_);
  EXPECT_THAT(ParseKey(text.substr(0, 60), "f").status().message(),
              HasSubstr("f does not contain a backup key"));
}

}  // namespace
}  // namespace swarm::backup
