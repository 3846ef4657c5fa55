// Removing images by hand, and when the disk fills.
#include <atomic>
#include <optional>

#include "store_rig.h"

namespace swarm::images::test {
namespace {

TEST(RemovalTest, RemovesUnusedImagesByNameOrId) {
  std::atomic<int> changes = 0;
  Node node;
  ASSERT_EQ(node.Open([&](StoreOptions& options) { options.on_change = [&] { ++changes; }; }),
            Status::Ok());
  const BuiltImage image = ImageWith("a.invalid/a", "1");
  for (const char* name : {"a.invalid/a", "a.invalid/b"})
    ASSERT_THAT(node.Load(OciArchive({image}), name), Succeeds());
  EXPECT_EQ(changes, 2);
  ASSERT_THAT(node.Fetch("task", "a.invalid/a"), Succeeds());
  EXPECT_THAT(node.Remove("other"), FailsWith(Code::kNotFound, "other"));
  EXPECT_THAT(node.Remove(image.id), FailsWith(Code::kFailedPrecondition, "1 task uses it"));
  EXPECT_THAT(node.Remove("a.invalid/b")->names, ElementsAre("a.invalid/b:latest"));
  EXPECT_THAT(node.Remove("a.invalid/a"), FailsWith(Code::kFailedPrecondition, "1 task uses it"));
  EXPECT_THAT(node.Prune(true)->ids, IsEmpty());
  EXPECT_THAT(node.Remove("a.invalid/a", true)->ids, IsEmpty());
  EXPECT_THAT(node.Names(), ElementsAre(""));
  EXPECT_THAT(node.Fetch("task", "a.invalid/a"), Succeeds());
  node.store->Release("task");
  EXPECT_THAT(node.Remove(image.id.substr(7, 12))->ids, ElementsAre(image.id));
  EXPECT_EQ(changes, 5);
  EXPECT_THAT(NamesIn(node.folder + "/blobs"), IsEmpty());
}

TEST(RemovalTest, KeepsSharedLayersAndLoadedImages) {
  SKIP_UNLESS_ROOT();
  Node node;
  ASSERT_EQ(node.Open(), Status::Ok());
  const std::string base = Tar({{"base", "1"}});
  for (const char* name : {"a.invalid/a", "a.invalid/b"}) {
    ASSERT_THAT(
        node.Load(OciArchive({BuildImage({.name = name, .layers = {base, Tar({{"top", name}})}})})),
        Succeeds());
    ASSERT_THAT(node.Unpack("task", name), Succeeds());
    node.store->Release("task");
  }
  ASSERT_EQ(node.Open(), Status::Ok());
  EXPECT_THAT(node.Prune(false)->ids, IsEmpty());
  EXPECT_EQ(NamesIn(node.folder + "/l").size(), 3U);
  EXPECT_GT(node.Remove("a.invalid/a")->bytes, 0U);
  EXPECT_EQ(NamesIn(node.folder + "/l").size(), 2U);
  EXPECT_EQ(ReadText(node.Unpack("task", "a.invalid/b")->layers[0] + "/base"), "1");
}

TEST(RemovalTest, OnlyOneStoreUsesAFolder) {
  Node first;
  Node second;
  second.folder = first.folder;
  ASSERT_EQ(first.Open(), Status::Ok());
  EXPECT_EQ(second.Open().code(), Code::kFailedPrecondition);
}

// The disk has 10 MB. An image takes twice the size of its random data: as a blob, and unpacked.
class SmallDiskTest : public testing::Test {
 protected:
  void SetUp() override {
    mount_.emplace("tmpfs", node_.folder, "size=10000000");
    if (!*mount_) GTEST_SKIP() << "this process lacks the right to mount";
    ASSERT_EQ(node_.Open([](StoreOptions& options) {
      options.collect_above_percent = 70;
      options.collect_down_to_percent = 65;
      options.collect_unused_for = Duration::zero();
    }),
              Status::Ok());
  }

  std::string NameOf(const std::string& tag) const { return server_.host() + "/app:" + tag; }
  Result<UnpackedImage> Run(const std::string& tag, const std::string& content) {
    Push(server_, "app:" + tag, ImageWith("", content));
    return node_.Unpack(tag, NameOf(tag));
  }

  RegistryServer server_;
  Node node_;
  std::optional<PrivateMount> mount_;
};

TEST_F(SmallDiskTest, CollectsTheLongestUnusedButNothingLoadedOrLeased) {
  ASSERT_THAT(node_.Load(OciArchive({ImageWith("loaded", Noise(500'000, 0))})), Succeeds());
  unsigned seed = 0;
  for (const char* tag : {"leased", "recent", "old"})
    ASSERT_THAT(Run(tag, Noise(1'000'000, ++seed)), Succeeds());
  node_.store->Release("old");
  node_.store->Release("recent");
  ASSERT_THAT(Run("new", Noise(1'000'000, ++seed)), Succeeds());
  EXPECT_THAT(node_.Names(),
              ElementsAre(NameOf("leased"), NameOf("new"), NameOf("recent"), "loaded:latest"));
}

TEST_F(SmallDiskTest, MakesRoomWhenALayerTurnsOutLarge) {
  ASSERT_THAT(Run("old", Noise(2'500'000, 1)), Succeeds());
  node_.store->Release("old");
  EXPECT_THAT(Run("new", std::string(6'000'000, 'x')), Succeeds());
  EXPECT_THAT(node_.Names(), ElementsAre(NameOf("new")));
}

TEST_F(SmallDiskTest, AFullDiskFailsClearlyAndDamagesNothing) {
  const auto kept = Run("kept", Noise(1'000'000, 1));
  ASSERT_THAT(kept, Succeeds());
  const auto available = [this] { return std::filesystem::space(node_.folder).available; };
  const std::uintmax_t before = available();
  EXPECT_THAT(Run("download", Noise(8'000'000, 2)),
              FailsWith(Code::kResourceExhausted, "no space left"));
  EXPECT_THAT(Run("bomb", std::string(20'000'000, 'x')),
              FailsWith(Code::kResourceExhausted, "no space left"));
  EXPECT_THAT(node_.Load(OciArchive({ImageWith("large", Noise(8'000'000, 3))})),
              FailsWith(Code::kResourceExhausted, "no space left"));
  EXPECT_EQ(available(), before);
  EXPECT_EQ(node_.store->CheckRoom(1), Status::Ok());
  EXPECT_EQ(node_.store->CheckRoom(before).code(), Code::kResourceExhausted);

  // Another program fills the disk completely.
  WriteText(node_.folder + "/filler", std::string(before, 'x'));
  ASSERT_EQ(available(), 0U);
  EXPECT_THAT(Run("small", "1"), FailsWith(Code::kResourceExhausted, "no space left"));
  ASSERT_EQ(node_.Open(), Status::Ok());
  EXPECT_THAT(node_.Unpack("second", NameOf("kept")), Succeeds());
  EXPECT_TRUE(ReadText(kept->layers[0] + "/file") == Noise(1'000'000, 1));
  for (const char* task : {"kept", "second"}) node_.store->Release(task);
  EXPECT_THAT(node_.Remove(NameOf("kept")), Succeeds());
  EXPECT_THAT(Run("small", "1"), Succeeds());
}

}  // namespace
}  // namespace swarm::images::test
